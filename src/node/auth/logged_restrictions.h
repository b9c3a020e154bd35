// Changes of users that are in this member's log, but not known to be committed. They may have been
// acknowledged, and a member without a leader cannot find out. So a caller must pass both the applied state,
// and that state without the access that those changes take away. Owned by the loop thread.
#pragma once

#include <optional>

#include "machine/auth.h"
#include "node/replica.h"

namespace kvbus::node {

class LoggedRestrictions {
  public:
    explicit LoggedRestrictions(const Replica& replica) : replica_(replica) { update(); }

    void update();  // Call it after the role or the applied state has changed.

    // Returns null unless such a change is undecided.
    [[nodiscard]] const machine::Auth* auth() const { return restricted_ ? &*restricted_ : nullptr; }

    // Runs check(Auth) on the applied state, and then on the restricted one.
    template <class Check>
    [[nodiscard]] Result<void> check_both(Check check) const {
        const Result<void> allowed = check(replica_.machine.auth());
        return allowed && restricted_ ? check(*restricted_) : allowed;
    }

  private:
    void scan_log();

    const Replica& replica_;
    bool had_leader_ = true;  // Only a leader changes the log, so one scan covers a time without one.
    std::optional<machine::Auth> restricted_;
    raft::EntryId last_restriction_;
};

}  // namespace kvbus::node
