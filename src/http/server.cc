#include "http/server.h"

#include <algorithm>
#include <atomic>
#include <list>
#include <thread>

#include <boost/beast/http/status.hpp>
#include <fmt/chrono.h>
#include <netinet/in.h>

#include "base/clock.h"
#include "base/descriptor.h"
#include "base/poll_set.h"
#include "base/wake.h"
#include "http/request_reader.h"
#include "net/transfer.h"

namespace kvbus::http {
namespace {

// How long nobody is accepted after that has failed, for lack of descriptors, memory or a connection to
// evict.
constexpr Duration accept_pause = std::chrono::milliseconds{100};

// A response with further parts has no length, and ends with its connection.
std::string head_of(const Response& response, const Headers& common) {
    const auto reason = obsolete_reason(boost::beast::http::int_to_status(response.status));
    std::string head = fmt::format(
        "HTTP/1.1 {} {}\r\nDate: {:%a, %d %b %Y %T} GMT\r\nConnection: close\r\nContent-Type: {}\r\n",
        response.status, std::string(reason), fmt::gmtime(std::time(nullptr)), response.type);
    if (!response.more) head += fmt::format("Content-Length: {}\r\n", response.body.size());
    for (const Headers* headers : {&common, &response.headers})
        for (const auto& [name, value] : *headers)
            head += fmt::format("{}: {}\r\n", name, value);
    return head + "\r\n";
}

// One connection. The server's thread owns it, except in Stage::answering.
class Exchange {
  public:
    Exchange(Descriptor socket, const ServerOptions& options, Wake& answered)
        : socket_(std::move(socket)), options_(options), answered_(answered) {}
    ~Exchange() { shutdown(socket_.fd(), SHUT_RDWR); }  // This unblocks the thread.

    [[nodiscard]] bool can_be_evicted() const {
        return stage_ != Stage::answering && monotonic_now() - accepted_ >= options_.eviction_age;
    }

    // Returns the time by which advance() must be called.
    [[nodiscard]] Instant add_to(PollSet& polled) const {
        const Stage stage = stage_;
        if (stage == Stage::answering) return never;
        polled.add(socket_.fd(), stage == Stage::writing ? POLLOUT : POLLIN);
        return deadline();
    }

    // Does not block. Returns false when the connection is to be closed.
    [[nodiscard]] bool advance(const PollSet& polled) {
        if (stage_ == Stage::answering) return true;
        if (monotonic_now() >= deadline()) return false;
        if (!polled.is_ready(socket_.fd())) return true;
        if (stage_ != Stage::writing) return receive();
        const bool is_open = send_some();
        if (unsent_.empty()) end_response();
        return is_open;
    }

  private:
    enum class Stage : std::uint8_t {
        reading,
        answering,  // thread_ makes the response, and writes it.
        writing,
        draining,  // Closing with unread input would reset the connection, and could destroy the response.
    };

    [[nodiscard]] Instant deadline() const { return accepted_ + options_.transfer_time_max; }

    bool receive() {
        std::string buffer(stage_ == Stage::reading ? reader_.free_bytes() : options_.head_bytes_max, '\0');
        const Transfer read = read_socket(socket_.fd(), buffer);
        if (stage_ == Stage::draining) {
            dropped_bytes_ += read.bytes;
        } else if (auto outcome = reader_.take({buffer.data(), read.bytes})) {
            respond_to(std::move(*outcome));
        }
        return read.end != Transfer::End::closed && dropped_bytes_ <= options_.dropped_bytes_max;
    }

    void respond_to(RequestReader::Outcome outcome) {
        Request* request = std::get_if<Request>(&outcome);
        is_head_only_ = request != nullptr && request->method == "HEAD";
        if (request != nullptr && options_.may_block) {
            stage_ = Stage::answering;
            thread_ = std::jthread([this, request = std::move(*request)] {
                send_all(options_.answer(request));
                end_response();
                answered_.wake();
            });
            return;
        }
        unsent_ = output_ =
            text_of(request != nullptr ? options_.answer(*request) : std::get<Response>(outcome));
        stage_ = Stage::writing;
    }

    [[nodiscard]] std::string text_of(const Response& response) const {
        return head_of(response, options_.headers) + (is_head_only_ ? "" : response.body);
    }

    // Blocks. It gives up when the client has gone, or does not read.
    void send_all(const Response& response) {
        for (output_ = text_of(response); !output_.empty(); output_ = response.more()) {
            const Instant deadline = monotonic_now() + options_.transfer_time_max;
            for (unsent_ = output_; !unsent_.empty();) {
                PollSet writable;
                writable.add(socket_.fd(), POLLOUT);
                writable.wait(deadline - monotonic_now());
                if (monotonic_now() >= deadline || !send_some()) return;
            }
            if (!response.more || is_head_only_) return;
        }
    }

    // Returns false if the client has gone.
    bool send_some() {
        const Transfer written = write_socket(socket_.fd(), unsent_);
        unsent_.remove_prefix(written.bytes);
        return written.end != Transfer::End::closed;
    }

    void end_response() {
        shutdown(socket_.fd(), SHUT_WR);
        stage_ = Stage::draining;
    }

    Descriptor socket_;
    const ServerOptions& options_;
    Wake& answered_;
    const Instant accepted_ = monotonic_now();
    std::atomic<Stage> stage_ = Stage::reading;
    RequestReader reader_{options_};
    bool is_head_only_ = false;
    std::string output_;
    std::string_view unsent_;  // the end of output_
    std::size_t dropped_bytes_ = 0;
    std::jthread thread_;  // the last member: it uses the others
};

}  // namespace

struct Server::Loop {
    Loop(Listener bound, ServerOptions given) : listener(std::move(bound)), options(std::move(given)) {}

    void run(const std::stop_token& stop);
    void accept(int listening);
    bool evict_oldest();

    Listener listener;
    const ServerOptions options;
    Wake wake;
    std::list<Exchange> exchanges;                                            // the oldest first
    Instant accepts_from;                                                     // see accept_pause
    std::jthread thread{[this](const std::stop_token& stop) { run(stop); }};  // last: it uses the others
};

// Accepts one connection a turn at each address, so that a client that has sent its request is answered
// before it becomes the oldest, however many others come.
void Server::Loop::run(const std::stop_token& stop) {
    const std::stop_callback on_stop(stop, [this] { wake.wake(); });
    while (!stop.stop_requested()) {
        PollSet polled;
        polled.add(wake.fd());
        Instant deadline = accepts_from;
        if (accepts_from <= monotonic_now()) {
            deadline = monotonic_now() + std::chrono::minutes{1};
            for (const int listening : listener.fds())
                polled.add(listening);
        }
        for (const Exchange& exchange : exchanges)
            deadline = std::min(deadline, exchange.add_to(polled));
        polled.wait(deadline - monotonic_now());

        if (polled.is_ready(wake.fd())) wake.clear();
        exchanges.remove_if([&](Exchange& exchange) { return !exchange.advance(polled); });
        for (const int listening : listener.fds())
            if (polled.is_ready(listening)) accept(listening);
    }
}

void Server::Loop::accept(int listening) {
    if (exchanges.size() < options.connections_max || evict_oldest()) {
        Descriptor socket(accept4(listening, nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC));
        if (socket) {
            exchanges.emplace_back(std::move(socket), options, wake);
            return;
        }
        if (errno == EAGAIN || errno == EINTR || errno == ECONNABORTED) return;
        evict_oldest();  // This frees a descriptor.
    }
    accepts_from = monotonic_now() + accept_pause;
}

bool Server::Loop::evict_oldest() {
    const auto oldest = std::ranges::find_if(exchanges, &Exchange::can_be_evicted);
    if (oldest == exchanges.end()) return false;
    exchanges.erase(oldest);
    return true;
}

Server::Server(Listener listener, ServerOptions options)
    : loop_(std::make_unique<Loop>(std::move(listener), std::move(options))) {}

Server::~Server() = default;

std::uint16_t Server::port() const {
    sockaddr_in6 address{};  // An IPv4 address has its port at the same offset.
    socklen_t size = sizeof address;
    getsockname(loop_->listener.fds().front(), reinterpret_cast<sockaddr*>(&address), &size);
    return ntohs(address.sin6_port);
}

}  // namespace kvbus::http
