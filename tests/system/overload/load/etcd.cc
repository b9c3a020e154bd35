// A gRPC client that behaves like Go's: it queues calls while the server permits no further stream, sends its
// deadline, and cancels a call when that has passed. Like a proxy, every second connection sends the headers
// of all waiting calls before any request.
#include <algorithm>
#include <array>
#include <cstring>
#include <deque>
#include <map>
#include <string_view>

#include <fcntl.h>
#include <netdb.h>
#include <netinet/tcp.h>
#include <nghttp2/nghttp2.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/poll_set.h"
#include "system/overload/load/load.h"
#include "wire/big_endian.h"

namespace kvbus::overload {
namespace {

std::string field_head(int number, std::size_t length) {
    std::string head(1, static_cast<char>(number << 3 | 2));
    for (; length >= 0x80; length >>= 7)
        head += static_cast<char>(length | 0x80);
    return head + static_cast<char>(length);
}

nghttp2_nv header(std::string_view name, std::string_view value) {
    const auto bytes = [](std::string_view text) {
        return reinterpret_cast<std::uint8_t*>(const_cast<char*>(text.data()));
    };
    return {bytes(name), bytes(value), name.size(), value.size(), NGHTTP2_NV_FLAG_NONE};
}

struct Call {
    std::string_view path;
    std::string head;  // of the request, which continues with `value`
    std::string_view value;
    Instant deadline;
    OnEnd on_end;
    std::size_t sent = 0;
    std::string status = "reset";
};

class Channel {
  public:
    Channel(const std::string& endpoint, bool sends_headers_first)
        : sends_headers_first_(sends_headers_first) {
        const std::size_t colon = endpoint.rfind(':');
        const addrinfo hints{.ai_socktype = SOCK_STREAM};
        addrinfo* address = nullptr;
        KV_CHECK(getaddrinfo(endpoint.substr(0, colon).c_str(), endpoint.c_str() + colon + 1, &hints,
                             &address) == 0);
        fd_ = socket(address->ai_family, SOCK_STREAM, 0);
        KV_CHECK(connect(fd_, address->ai_addr, address->ai_addrlen) == 0, "cannot connect to " + endpoint);
        freeaddrinfo(address);
        const int on = 1;
        setsockopt(fd_, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
        fcntl(fd_, F_SETFL, O_NONBLOCK);

        nghttp2_session_callbacks* callbacks = nullptr;
        nghttp2_session_callbacks_new(&callbacks);
        nghttp2_session_callbacks_set_on_header_callback(callbacks, on_header);
        nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, on_close);
        nghttp2_session_client_new(&session_, callbacks, this);
        nghttp2_session_callbacks_del(callbacks);
        nghttp2_submit_settings(session_, NGHTTP2_FLAG_NONE, nullptr, 0);
        nghttp2_session_set_local_window_size(session_, NGHTTP2_FLAG_NONE, 0, 16 << 20);
    }
    ~Channel() {
        nghttp2_session_del(session_);
        close(fd_);
    }
    Channel(const Channel&) = delete;
    Channel& operator=(const Channel&) = delete;

    void add(Call call) { queued_.push_back(std::move(call)); }
    void poll_for(PollSet& polled) const { polled.add(fd_, output_.empty() ? POLLIN : POLLIN | POLLOUT); }

    void transfer(Instant now) {
        std::array<std::uint8_t, 64 << 10> input{};
        for (ssize_t size = 0; (size = read(fd_, input.data(), input.size())) >= 0;)
            KV_CHECK(size > 0 && nghttp2_session_mem_recv(session_, input.data(),
                                                          static_cast<std::size_t>(size)) == size,
                     "the server has ended a connection");
        cancel_overdue(now);
        const auto streams_max =
            nghttp2_session_get_remote_settings(session_, NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS);
        const auto has_next = [&] { return !queued_.empty() && started_.size() < streams_max; };
        do {
            take_output();
            // libnghttp2 sends all headers before any request, unless it gets the calls one by one.
            for (; has_next() && (sends_headers_first_ || output_.size() < output_max); queued_.pop_front()) {
                start(now, std::move(queued_.front()));
                if (!sends_headers_first_) take_output();
            }
        } while (write_some());
    }

  private:
    void cancel_overdue(Instant now) {
        for (; !queued_.empty() && queued_.front().deadline <= now; queued_.pop_front())
            queued_.front().on_end("deadline");
        for (; !started_.empty() && started_.begin()->second.deadline <= now;
             started_.erase(started_.begin())) {
            nghttp2_submit_rst_stream(session_, NGHTTP2_FLAG_NONE, started_.begin()->first, NGHTTP2_CANCEL);
            started_.begin()->second.on_end("deadline");
        }
    }

    void start(Instant now, Call call) {
        const std::string timeout = std::to_string(to_milliseconds(call.deadline - now)) + 'm';
        const std::array headers{header(":method", "POST"),
                                 header(":scheme", "http"),
                                 header(":path", call.path),
                                 header(":authority", "etcd"),
                                 header("content-type", "application/grpc"),
                                 header("te", "trailers"),
                                 header("grpc-timeout", timeout)};
        const nghttp2_data_provider body{{}, read_body};
        const std::int32_t id =
            nghttp2_submit_request(session_, nullptr, headers.data(), headers.size(), &body, nullptr);
        KV_CHECK(id > 0, "the server takes no more calls on a connection");
        started_.emplace(id, std::move(call));
    }

    void take_output() {
        const std::uint8_t* data = nullptr;
        for (ssize_t size = 0;
             output_.size() < output_max && (size = nghttp2_session_mem_send(session_, &data)) > 0;)
            output_.append(reinterpret_cast<const char*>(data), static_cast<std::size_t>(size));
    }

    bool write_some() {
        take_output();
        const ssize_t written = output_.empty() ? 0 : send(fd_, output_.data(), output_.size(), MSG_NOSIGNAL);
        if (written > 0) output_.erase(0, static_cast<std::size_t>(written));
        return written > 0;
    }

    static Call* find(void* self, std::int32_t id) {
        auto& started = static_cast<Channel*>(self)->started_;
        const auto found = started.find(id);
        return found == started.end() ? nullptr : &found->second;
    }

    static ssize_t read_body(nghttp2_session*, std::int32_t id, std::uint8_t* to, std::size_t capacity,
                             std::uint32_t* flags, nghttp2_data_source*, void* self) {
        Call* call = find(self, id);
        if (call == nullptr) return NGHTTP2_ERR_DEFERRED;
        std::size_t size = 0, skipped = call->sent;
        for (std::string_view part : {std::string_view(call->head), call->value}) {
            const std::size_t before = std::min(skipped, part.size());
            skipped -= before;
            size += part.copy(reinterpret_cast<char*>(to) + size, capacity - size, before);
        }
        call->sent += size;
        if (call->sent == call->head.size() + call->value.size()) *flags |= NGHTTP2_DATA_FLAG_EOF;
        return static_cast<ssize_t>(size);
    }

    static int on_header(nghttp2_session*, const nghttp2_frame* frame, const std::uint8_t* name,
                         std::size_t name_size, const std::uint8_t* value, std::size_t value_size,
                         std::uint8_t, void* self) {
        Call* call = find(self, frame->hd.stream_id);
        if (call != nullptr &&
            std::string_view(reinterpret_cast<const char*>(name), name_size) == "grpc-status")
            call->status.assign(reinterpret_cast<const char*>(value), value_size);
        return 0;
    }

    static int on_close(nghttp2_session*, std::int32_t id, std::uint32_t error, void* self) {
        if (Call* call = find(self, id); call != nullptr && error == NGHTTP2_ENHANCE_YOUR_CALM)
            call->status = "8 by reset";
        if (const auto call = static_cast<Channel*>(self)->started_.extract(id))
            call.mapped().on_end(call.mapped().status == "0" ? "ok" : "status " + call.mapped().status);
        return 0;
    }

    static constexpr std::size_t output_max = 64 << 10;

    bool sends_headers_first_;
    int fd_ = -1;
    nghttp2_session* session_ = nullptr;
    std::string output_;
    std::deque<Call> queued_;
    std::map<std::int32_t, Call> started_;  // by stream, and so by deadline
};

class EtcdSender final : public Sender {
  public:
    explicit EtcdSender(const Plan& plan) : value_(plan.value_bytes, 'v'), timeout_(plan.timeout) {
        for (std::size_t count = 0; count < plan.connections; ++count)
            channels_.emplace_back(plan.endpoint, count % 2 == 1);
    }

    void put(const std::string& key, OnEnd on_end) override {
        call("/etcdserverpb.KV/Put", field_head(1, key.size()) + key + field_head(2, value_.size()), value_,
             std::move(on_end));
    }
    void get(const std::string& key, OnEnd on_end) override {
        call("/etcdserverpb.KV/Range", field_head(1, key.size()) + key, {}, std::move(on_end));
    }

    void run(Duration time) override {
        PollSet polled;
        for (Channel& channel : channels_) {
            channel.transfer(monotonic_now());
            channel.poll_for(polled);
        }
        polled.wait(time);
    }

  private:
    void call(std::string_view path, const std::string& fields, std::string_view value, OnEnd on_end) {
        std::string prefix(5, '\0');
        wire::store_big_endian(prefix.data() + 1, static_cast<std::uint32_t>(fields.size() + value.size()));
        channels_[calls_++ % channels_.size()].add(
            {path, prefix + fields, value, monotonic_now() + timeout_, std::move(on_end)});
    }

    std::string value_;
    Duration timeout_;
    std::deque<Channel> channels_;
    std::size_t calls_ = 0;
};

}  // namespace

std::unique_ptr<Sender> etcd_sender(const Plan& plan) {
    return std::make_unique<EtcdSender>(plan);
}

}  // namespace kvbus::overload
