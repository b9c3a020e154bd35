// Decides when a reply may read its next page, and how large that page is. Owned by the loop thread.
//
// Invariant: a reply has at most one page in flight, which counts as unsent output from the moment it is
// asked for.
#pragma once

#include <algorithm>
#include <cstddef>
#include <utility>

#include "etcd/rpc/call.h"

namespace kvbus::etcd {

constexpr std::size_t page_bytes_max = 512 << 10;  // The copies of such a page stay in the processor's cache.
// A node keeps a watch's revision for 5 s after a request, and a range's for 15 s.
constexpr Duration hold_renewal_interval = std::chrono::seconds{1};
constexpr Duration reply_stall_max = std::chrono::minutes{1};

// Notices a client that has stopped reading, so that it does not hold memory or history for ever.
class StallTimer {
  public:
    void note_progress() { has_progressed_ = true; }

    // Call this at each tick.
    [[nodiscard]] bool has_expired(Instant now) {
        if (std::exchange(has_progressed_, false)) deadline_ = now + reply_stall_max;
        return now > deadline_;
    }

  private:
    bool has_progressed_ = true;
    Instant deadline_ = never;
};

class Pacer {
  public:
    explicit Pacer(Call& call) : call_(call), reserved_(call.gateway().shared.unsent_bytes) {}

    // Returns the size to ask for, or 0 if the reply must wait for Handler::drained() or for a tick. A page
    // has at least one record, whose size the caller estimates.
    [[nodiscard]] std::size_t begin_page(std::size_t record_bytes = 0) {
        if (reserved_.amount() > 0 || call_.output().is_congested() || must_wait()) return 0;
        const std::size_t bytes = std::min(call_.output().piece_bytes(), page_bytes_max);
        reserved_.set(std::max(bytes, record_bytes));
        stall_.note_progress();
        renewal_ = call_.gateway().now() + hold_renewal_interval;
        return bytes;
    }
    // Returns false if the page is larger than expected, and there is no memory to send it yet.
    bool end_page(std::size_t bytes = 0) {
        const bool was_expected = bytes <= reserved_.amount();
        reserved_.set(0);
        return was_expected || !must_wait();
    }

    void note_output() { has_output_ = true; }
    [[nodiscard]] bool has_output() const { return has_output_; }
    // Whether the reply has begun, and its next page waits only until the client has read the previous ones.
    [[nodiscard]] bool awaits_client() const { return has_output_ && reserved_.amount() == 0; }

    // Call these at each tick.
    [[nodiscard]] bool is_stalled(Instant now) { return stall_.has_expired(now); }
    // A client that has stalled loses its pin, but not its reply: the revision may still be there.
    [[nodiscard]] bool take_renewal(Instant now) {
        if (is_stalled(now) || now < renewal_) return false;
        renewal_ = now + hold_renewal_interval;
        return true;
    }

  private:
    // A reply that has begun only replaces what its client has read, so it never waits for other clients.
    [[nodiscard]] bool must_wait() const {
        return !has_output_ &&
               (call_.gateway().shared.unsent_bytes.is_exhausted() || call_.output().has_too_much_unread());
    }

    Call& call_;
    Quota::Charge reserved_;
    StallTimer stall_;
    Instant renewal_{};
    bool has_output_ = false;
};

}  // namespace kvbus::etcd
