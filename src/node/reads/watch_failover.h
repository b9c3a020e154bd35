// Lets watches fail over between members. Owned by the loop thread.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <utility>

#include "base/time.h"
#include "machine/machine.h"

namespace kvbus::node {

// The client of an idle watch has a cursor that is some seconds old. When its node fails, only the events
// since that cursor prove that it has missed nothing, so every node keeps recently compacted events.
class FailoverWindow {
  public:
    static constexpr Duration period = std::chrono::seconds{10};  // Events stay for one to two periods.
    // A longer history is compacted without copying any event.
    static constexpr std::uint64_t revisions_max = 4096;

    [[nodiscard]] static machine::EventPosition earliest(Revision revision) {
        return machine::EventPosition::after(
            Revision{revision.value - std::min(revision.value, revisions_max)});
    }

    // Returns the first event to keep.
    [[nodiscard]] machine::EventPosition advance(Instant now, Revision compacted, Revision revision) {
        if (now >= period_end_) {
            period_end_ = now + period;
            released_ = std::exchange(released_next_, compacted);
            period_start_ = revision;
        }
        // Under such a load the cursors are older than the window, so copies would only slow the node down.
        if (earliest(revision) > machine::EventPosition::after(period_start_))
            return machine::EventPosition::none();
        return std::max(earliest(revision), machine::EventPosition::after(released_));
    }

  private:
    Instant period_end_{};
    Revision period_start_;
    Revision released_;
    Revision released_next_;
};

// A node that loses its leader may be partitioned. It answers its waiting watches once, so they fail over.
class LeaderLoss {
  public:
    [[nodiscard]] bool is_due(Instant now, bool has_leader) {
        if (std::exchange(had_leader_, has_leader) != has_leader) due_ = has_leader ? never : now + delay;
        if (now < due_) return false;
        due_ = never;
        return true;
    }

  private:
    // The delay keeps a quick election from making every watch poll again.
    static constexpr Duration delay = std::chrono::milliseconds{500};

    bool had_leader_ = false;
    Instant due_ = never;
};

}  // namespace kvbus::node
