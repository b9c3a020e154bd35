// The answers that a node owes to its clients, and to nodes that forwarded a write. They are sent at the end
// of the turn, or as soon as they are large. Those to one client share a frame. Owned by the loop thread.
//
// Always true: the requests in flight are bounded. A read whose client leaves earlier answers unread is
// refused, rather than answered into memory.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include <kvbus/types.h>

#include "base/queues/refusal.h"
#include "machine/machine.h"
#include "node/auth/shares.h"
#include "node/pending.h"
#include "wire/client_frames.h"
#include "wire/peer_frames.h"

namespace kvbus::node {

// The message for a request that ended with `code`. That of a write is empty when the code says it all.
[[nodiscard]] std::string explain_write(Code code, const machine::Machine& machine,
                                        const machine::Command& command);
[[nodiscard]] std::string explain_revision(Code code, const machine::Machine& machine, Revision revision);

class Answers {
  public:
    Answers(Replies& replies, std::uint64_t in_flight_requests_max, std::uint64_t in_flight_bytes_max)
        : port_(replies),
          requests_left_(in_flight_requests_max),
          request_bytes_max_(in_flight_bytes_max),
          request_bytes_left_(in_flight_bytes_max),
          shares_(in_flight_requests_max, in_flight_bytes_max) {}

    // Told of each client that is refused for lack of a key or a permission.
    using OnDenial = std::function<void(const Requester&, Code, std::string_view message)>;
    void on_denial(OnDenial tell) { on_denial_ = std::move(tell); }

    // Told of each large reply, and of each request that is refused as overloaded.
    using OnLargeReply = std::function<void(const Requester&, std::size_t bytes)>;
    using OnRefusal = std::function<void(const Requester&, Refusal, std::string_view message)>;
    void on_load(OnLargeReply on_large_reply, OnRefusal on_refusal) {
        on_large_reply_ = std::move(on_large_reply);
        on_refusal_ = std::move(on_refusal);
    }

    // Counts a request as in flight until release() or fail(). False: there are too many, and it was refused.
    [[nodiscard]] bool admit_request(const Requester& requester, std::size_t bytes);
    void release(const Requester& requester, std::size_t bytes) {
        shares_.give_back(requester.by, bytes);
        ++requests_left_;
        request_bytes_left_ += bytes;
    }
    void fail(const auto& pending, Code code, std::string_view message) {
        error(pending.requester, code, message);
        release(pending.requester, pending.bytes);
    }
    void shed(const PendingWrite& write, Refusal reason, std::string_view message) {
        overloaded(write.requester, message, reason);
        release(write.requester, write.bytes);
    }

    // What the replies say about this node from now on.
    void set_header(const Header& header) { header_ = header; }
    [[nodiscard]] const Header& header() const { return header_; }
    [[nodiscard]] wire::ReplyHead head(const Requester& requester) const {
        return {requester.id, requester.type, header_};
    }

    // `explanation`: of what is not ok, if there is more to say than its code does.
    void outcome(const Requester& requester, const machine::Outcome& outcome,
                 std::string_view explanation = {});
    // `first_revision` belongs to compacted.
    void error(const Requester& requester, Code code, std::string_view message, Revision first_revision = {});
    void error(const Requester& requester, const Error& why) { error(requester, why.code, why.message); }
    void overloaded(const Requester& requester, std::string_view message,
                    Refusal reason = Refusal::node_limit);
    // The reply has been admitted.
    void watch(const Requester& requester, const wire::WatchReplyBuilder& reply, Revision next,
               std::uint64_t next_offset = 0);

    // Answers a client by one of wire's append_*_reply functions. A large reply has to be admitted.
    void reply(const Requester& requester, const auto& append, const auto&... fields) {
        append(open(requester.route), head(requester), fields...);
    }
    void large_reply(const Requester& requester, std::size_t bytes, const auto& append,
                     const auto&... fields) {
        if (!admit_reply(requester, bytes)) return;
        reply(requester, append, fields...);
        appended(bytes);
    }
    // A large reply that becomes a frame of its own, without a copy.
    void encoded_reply(const Requester& requester, std::string reply);
    // False: the client leaves too much unread for a reply of this size, and the request was refused.
    [[nodiscard]] bool admit_reply(const Requester& requester, std::size_t bytes = 0);

    [[nodiscard]] bool is_connected(const Requester& requester) const {
        return requester.forwarded_by || requester.is_this_node() || port_.is_open(requester.route);
    }
    [[nodiscard]] bool take_loss(const Route& route) { return port_.take_loss(route); }

    // Under memory pressure only a few bytes may be in flight, or one large request.
    void throttle(bool is_throttled) { is_throttled_ = is_throttled; }
    [[nodiscard]] bool is_throttled() const { return is_throttled_; }
    [[nodiscard]] std::uint64_t bytes_in_flight() const { return request_bytes_max_ - request_bytes_left_; }
    [[nodiscard]] std::uint64_t requests_left() const { return requests_left_; }
    [[nodiscard]] std::uint64_t failures() const { return failures_; }  // as EndpointStatus::requests_failed

    // Returns the number of frames that were sent since the last time.
    std::size_t flush() {
        if (!bodies_.empty()) send_bodies();
        return std::exchange(frames_, 0);
    }
    struct ForwardedReply {  // fits a frame
        NodeId to;
        wire::ForwardReply body;
        std::size_t bytes = 0;  // of the answers in it
    };
    [[nodiscard]] std::vector<ForwardedReply> take_forwarded() { return std::exchange(forwarded_, {}); }

  private:
    struct Body {  // of a frame to a client
        Route route;
        std::string bytes;
    };
    std::string& open(const Route& route);  // to append one reply; valid until the next call
    void send_error(const Requester& requester, Code code, std::string_view message, Revision first_revision);
    void add_forwarded(const Requester& requester, wire::ForwardedOutcome outcome);
    // After either of these two, no reply that was opened before is valid any more.
    void send_bodies();
    void appended(std::size_t bytes);  // about the size of the last answer

    Replies& port_;
    std::uint64_t requests_left_;  // that may still be admitted
    std::uint64_t request_bytes_max_;
    std::uint64_t request_bytes_left_;
    bool is_throttled_ = false;
    std::uint64_t failures_ = 0;
    Shares shares_;
    OnDenial on_denial_;
    OnLargeReply on_large_reply_;
    OnRefusal on_refusal_;
    Header header_;
    std::vector<Body> bodies_;
    std::unordered_map<std::string_view, std::size_t> open_;  // by address: the body that still takes replies
    std::size_t latest_ = 0;                                  // replies to one client mostly come in a row
    std::size_t bytes_ = 0;                                   // in the bodies, about
    std::size_t frames_ = 0;                                  // sent before the end of the turn
    std::vector<ForwardedReply> forwarded_;
};

}  // namespace kvbus::node
