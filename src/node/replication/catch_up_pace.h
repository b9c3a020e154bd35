// Slows the writers down, so that a member which catches up can finish. Pure; owned by the loop thread.
//
// Writers earn three bytes for every four that the slowest such member receives. Its lag therefore ends after
// four times its size has been sent at most, whether the link, a disk or a processor is short. A load below
// that share does not wait at all. A member that is hardly faster than a dead one cannot stop the cluster,
// because writers always keep a small rate.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include <kvbus/types.h>

#include "base/time.h"

namespace kvbus::node {

class CatchUpPace {
  public:
    static constexpr std::uint64_t bytes_per_second_min = 256 << 10;

    struct Reader {
        NodeId id;
        std::uint64_t delivered_bytes = 0;  // Never falls.
        bool sets_pace = false;             // If not, the writers only collect credit for later.
        // The credit never exceeds it. Otherwise what was saved up would hold the member just short of the
        // end.
        std::optional<std::uint64_t> lag_bytes{};
    };
    // Lists all members that are behind. The credit of any other member lapses.
    void update(std::span<const Reader> readers);

    // Returns when the next write may pass, which may be in the past. An update() may bring that forward.
    [[nodiscard]] Instant next_write() const;
    void note_write(Instant now, std::uint64_t bytes);
    void note_wait(Instant now);  // A write waits for next_write().
    // Returns the member for which writes have waited in the last seconds, or none.
    [[nodiscard]] NodeId awaited(Instant now) const { return now < awaited_until_ ? awaited_ : NodeId{}; }

  private:
    struct Account {
        Reader reader;
        std::int64_t credit = 0;  // In bytes. One write may overdraw it.

        [[nodiscard]] bool is_spent() const { return reader.sets_pace && credit <= 0; }
    };
    std::vector<Account> accounts_;
    Instant next_without_credit_ = at_once;
    NodeId awaited_;
    Instant awaited_until_ = at_once;
};

}  // namespace kvbus::node
