#include "admin/connections.h"

#include <utility>

#include <microhttpd.h>
#include <sys/socket.h>

#include "base/check.h"
#include "base/clock.h"

namespace kvbus::admin {
namespace {

constexpr std::size_t head_bytes_max = 16 << 10;  // of memory, for what is read and what is made of it
constexpr std::size_t body_bytes_max = 64 << 10;  // read and dropped, so that its client gets an answer

MHD_Result queue(MHD_Connection* connection, const Answer& answer) {
    const std::unique_ptr<MHD_Response, decltype(&MHD_destroy_response)> response(
        MHD_create_response_from_buffer(answer.body.size(), const_cast<char*>(answer.body.data()),
                                        MHD_RESPMEM_MUST_COPY),
        MHD_destroy_response);
    if (!response) return MHD_NO;
    MHD_add_response_header(response.get(), MHD_HTTP_HEADER_CONTENT_TYPE, answer.type);
    MHD_add_response_header(response.get(), MHD_HTTP_HEADER_CONNECTION, "close");
    if (answer.status == MHD_HTTP_METHOD_NOT_ALLOWED)
        MHD_add_response_header(response.get(), MHD_HTTP_HEADER_ALLOW, "GET, HEAD");
    return MHD_queue_response(connection, static_cast<unsigned>(answer.status), response.get());
}

}  // namespace

struct Connections::Connection {
    int fd;
    Instant ends;
    std::size_t body_bytes = 0;
};

// What libmicrohttpd calls, always from within a call of ours.
struct Connections::Callbacks {
    static void connection(void* self, MHD_Connection* connection, void** context,
                           MHD_ConnectionNotificationCode code) {
        auto& all = *static_cast<Connections*>(self);
        if (code == MHD_CONNECTION_NOTIFY_STARTED) {
            const int fd = MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd;
            *context = &all.open_.emplace_back(Connection{fd, monotonic_now() + all.limits_.connection_time});
        } else {
            all.open_.remove_if([&](const Connection& each) { return &each == *context; });
        }
    }

    // Called when the head is there, for each part of the body, and at the end.
    static MHD_Result request(void* self, MHD_Connection* connection, const char* path, const char* method,
                              const char* /*version*/, const char* /*body*/, std::size_t* body_bytes,
                              void** context) {
        if (*context == nullptr) {
            *context =
                MHD_get_connection_info(connection, MHD_CONNECTION_INFO_SOCKET_CONTEXT)->socket_context;
            return MHD_YES;
        }
        if (*body_bytes > 0) {
            auto& dropped = static_cast<Connection*>(*context)->body_bytes;
            dropped += std::exchange(*body_bytes, 0);
            return dropped <= body_bytes_max ? MHD_YES : MHD_NO;
        }
        constexpr std::string_view verbose = "verbose";
        const bool is_verbose =
            MHD_lookup_connection_value_n(connection, MHD_GET_ARGUMENT_KIND, verbose.data(), verbose.size(),
                                          nullptr, nullptr) == MHD_YES;
        return queue(connection, answer(monotonic_now(), {method, path, is_verbose},
                                        static_cast<Connections*>(self)->published_));
    }
};

void Connections::Stop::operator()(MHD_Daemon* daemon) const {
    MHD_stop_daemon(daemon);
}

// Without a thread and without a listening socket of its own: it works when it is told to, on what it is
// given.
Connections::Connections(const Published& published, const Limits& limits)
    : published_(published),
      limits_(limits),
      daemon_(MHD_start_daemon(MHD_USE_EPOLL | MHD_USE_NO_LISTEN_SOCKET, 0, nullptr, nullptr,
                               &Callbacks::request, this,  //
                               // One more, for the moment in which the oldest makes room.
                               MHD_OPTION_CONNECTION_LIMIT, static_cast<unsigned>(limits.connections) + 1,  //
                               MHD_OPTION_CONNECTION_MEMORY_LIMIT, head_bytes_max,                          //
                               MHD_OPTION_NOTIFY_CONNECTION, &Callbacks::connection, this,                  //
#if MHD_VERSION >= 0x00097701
                               // Some health checks send no Host header. Lenient parsing is safe here,
                               // since all pages are read-only and a connection carries one request.
                               MHD_OPTION_CLIENT_DISCIPLINE_LVL, -3,
#endif
                               MHD_OPTION_END)) {
    KV_CHECK(daemon_ != nullptr, "starting libmicrohttpd: out of file descriptors or memory");
}

Connections::~Connections() = default;

void Connections::add(int fd) {
    if (open_.size() >= limits_.connections) end_oldest();
    const sockaddr unknown{};
    MHD_add_connection(daemon_.get(), fd, &unknown, sizeof unknown);  // closes it when it cannot
}

void Connections::turn() {
    for (const auto now = monotonic_now(); const auto& connection : open_) {
        if (connection.ends > now) break;
        shutdown(connection.fd, SHUT_RDWR);
    }
    MHD_run(daemon_.get());  // it sees the end of the stream where there is one, and closes
}

void Connections::end_oldest() {
    if (!open_.empty()) shutdown(open_.front().fd, SHUT_RDWR);
}

int Connections::fd() const {
    return MHD_get_daemon_info(daemon_.get(), MHD_DAEMON_INFO_EPOLL_FD)->epoll_fd;
}

Instant Connections::deadline() const {
    unsigned long long wait_ms = 0;
    if (MHD_get_timeout(daemon_.get(), &wait_ms) == MHD_YES) return Instant{};  // it has more to do
    return open_.empty() ? never : open_.front().ends;
}

}  // namespace kvbus::admin
