// Defers the first requests to a new cluster until it has reached the highest level that all members support.
// Every log begins at the first level, which refuses large values. Owned by the loop thread.
//
// Invariant: a deferred request counts as in flight, has had no effect, and is released or refused by its
// deadline. A founding member that does not start delays service by at most Config::bootstrap_wait, and a
// request by at most half of its timeout, unless the first level would refuse that request.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "node/answers.h"
#include "node/membership/members.h"
#include "node/node.h"
#include "node/replica.h"
#include "node/writes/cancellations.h"

namespace kvbus::node {

class Bootstrap {
  public:
    Bootstrap(const Config& config, const raft::Boot& boot, const Replica& replica, const Members& members,
              Answers& answers);

    [[nodiscard]] bool is_complete() const { return is_complete_; }
    [[nodiscard]] bool must_defer(const wire::Request& request) const {
        return !is_complete_ && needs_cluster(request);
    }
    void defer(Instant now, Requester requester, Instant deadline, std::string_view encoded_request);

    // Passes the requests that wait no longer to `serve`, in their order of arrival.
    using Serve = std::function<void(Requester, Instant deadline, wire::Request&)>;
    void turn(Instant now, const Cancellations& cancelled, const Serve& serve);
    [[nodiscard]] Instant deadline() const;

  private:
    struct Deferred {
        Requester requester;
        Instant release_at;  // Applies only while a member is absent.
        Instant deadline;
        std::string request;
    };

    [[nodiscard]] static bool needs_cluster(const wire::Request& request);
    [[nodiscard]] bool has_final_level(Instant now) const;
    [[nodiscard]] bool waits_for_absent_member(Instant now) const;
    void warn_of_absent_members(Instant now) const;

    const Config& config_;
    const Replica& replica_;
    const Members& members_;
    Answers& answers_;

    bool is_complete_;
    Instant now_{};
    Instant give_up_at_ = never;  // Set when the first leader is known.
    std::vector<Deferred> deferred_;
};

}  // namespace kvbus::node
