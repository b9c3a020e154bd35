// A gRPC client that behaves like Go's: it queues calls while the server permits no further stream, sends its
// deadline, and cancels a call when that has passed. Like a proxy, every second connection sends the headers
// of all waiting calls before any request.
#include <array>
#include <deque>
#include <map>
#include <string_view>

#include <netinet/in.h>
#include <netinet/tcp.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/poll_set.h"
#include "bolt/etcd/protobuf.h"
#include "comparison/fleetload/grpc_session.h"
#include "net/dial.h"
#include "net/transfer.h"
#include "system/overload/load/load.h"

namespace kvbus::overload {
namespace {

struct Call {
    std::string_view path;
    std::string head;  // of the request, which continues with `value`
    std::string_view value;
    Instant deadline;
    OnEnd on_end;
};

class Channel {
  public:
    Channel(const std::string& endpoint, bool sends_headers_first)
        : sends_headers_first_(sends_headers_first),
          socket_(std::move(dial(wire::tcp_url_of("tcp://" + endpoint).value(), never)->socket)) {
        KV_CHECK(socket_.fd() >= 0, "cannot connect to " + endpoint);
        const int on = 1;
        setsockopt(socket_.fd(), IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    }

    void add(Call call) { queued_.push_back(std::move(call)); }
    void poll_for(PollSet& polled) const {
        polled.add(socket_.fd(), output_.empty() ? POLLIN : POLLIN | POLLOUT);
    }

    void transfer(Instant now) {
        std::array<char, 64 << 10> input{};
        for (Transfer read;
             (read = read_socket(socket_.fd(), input)).bytes > 0 || read.end == Transfer::End::closed;) {
            KV_CHECK(read.bytes > 0, "the server has ended a connection");
            session_.consume({input.data(), read.bytes});
        }
        cancel_overdue(now);
        const auto has_next = [&] { return !queued_.empty() && started_.size() < session_.streams_max(); };
        do {
            session_.produce(output_, output_max);
            // libnghttp2 sends all headers before any request, unless it gets the calls one by one.
            for (; has_next() && (sends_headers_first_ || output_.size() < output_max); queued_.pop_front()) {
                start(now, std::move(queued_.front()));
                if (!sends_headers_first_) session_.produce(output_, output_max);
            }
        } while (write_some());
    }

  private:
    void cancel_overdue(Instant now) {
        for (; !queued_.empty() && queued_.front().deadline <= now; queued_.pop_front())
            queued_.front().on_end("deadline");
        for (; !started_.empty() && started_.begin()->second.deadline <= now;
             started_.erase(started_.begin())) {
            session_.cancel(started_.begin()->first);
            started_.begin()->second.on_end("deadline");
        }
    }

    void start(Instant now, Call call) {
        const auto on_end = [this](int id, const std::string& status) {
            started_.extract(id).mapped().on_end(status == fleet::GrpcSession::success ? "ok"
                                                                                       : "status " + status);
        };
        const std::chrono::milliseconds timeout{to_milliseconds(call.deadline - now)};
        const int id = session_.start(
            call.head, {.path = call.path, .on_end = on_end, .request_tail = call.value, .timeout = timeout});
        started_.emplace(id, std::move(call));
    }

    bool write_some() {
        session_.produce(output_, output_max);
        const std::size_t written = output_.empty() ? 0 : write_socket(socket_.fd(), output_).bytes;
        output_.erase(0, written);
        return written > 0;
    }

    static constexpr std::size_t output_max = 64 << 10;

    bool sends_headers_first_;
    Descriptor socket_;
    fleet::GrpcSession session_{/*stream_window_bytes=*/65'535, /*connection_window_bytes=*/16 << 20};
    std::string output_;
    std::deque<Call> queued_;
    std::map<int, Call> started_;  // by stream, and so by deadline
};

class EtcdSender final : public Sender {
  public:
    explicit EtcdSender(const Plan& plan) : value_(plan.value_bytes, 'v'), timeout_(plan.timeout) {
        for (std::size_t count = 0; count < plan.connections; ++count)
            channels_.emplace_back(plan.endpoint, count % 2 == 1);
    }

    void put(const std::string& key, OnEnd on_end) override {
        std::string head = key_field(key);
        bolt::append_bytes_head(head, 2, value_.size());
        call("/etcdserverpb.KV/Put", head, value_, std::move(on_end));
    }
    void get(const std::string& key, OnEnd on_end) override {
        call("/etcdserverpb.KV/Range", key_field(key), {}, std::move(on_end));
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
    static std::string key_field(const std::string& key) {
        std::string field;
        bolt::append_bytes_field(field, 1, key);
        return field;
    }

    void call(std::string_view path, const std::string& fields, std::string_view value, OnEnd on_end) {
        channels_[calls_++ % channels_.size()].add(
            {path, fields, value, monotonic_now() + timeout_, std::move(on_end)});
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
