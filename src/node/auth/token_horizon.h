// Cluster time stands still without a leader, and tokens with a limited lifetime must age then too. This
// class ages them by the node's own clock. Pure; owned by the loop thread.
#pragma once

#include <deque>
#include <optional>

#include "machine/machine.h"
#include "node/auth/token_lifetime.h"

namespace kvbus::node {

class TokenHorizon {
  public:
    explicit TokenHorizon(const TokenLifetime& lifetime) : lifetime_(lifetime) {}

    // A node cannot know how long it was down, so the first call ends all earlier tokens.
    void advance(Instant now, machine::ClusterTime time) {
        if (!lifetime_.is_limited()) return;
        if (!horizon_) horizon_ = time;
        if (samples_.empty() || now - samples_.back().first >= lifetime_.resolution())
            samples_.emplace_back(now, time);
        const Duration limit = std::min(lifetime_.idle, lifetime_.total) - lifetime_.resolution();
        for (; !samples_.empty() && now - samples_.front().first > limit; samples_.pop_front())
            horizon_ = samples_.front().second;
    }

    [[nodiscard]] bool has_ended(machine::ClusterTime issued, machine::ClusterTime used) const {
        return horizon_ && (lifetime_.total < lifetime_.idle ? issued : used) <= *horizon_;
    }

  private:
    TokenLifetime lifetime_;
    std::optional<machine::ClusterTime> horizon_;
    std::deque<std::pair<Instant, machine::ClusterTime>> samples_;
};

}  // namespace kvbus::node
