// Bounds the work that one iteration does for watches. Work is counted and never timed, so that the simulator
// stays deterministic. One unit of work takes about a nanosecond.
#pragma once

#include <algorithm>
#include <cstdint>

namespace kvbus::node {

struct WatchPace {
    std::uint64_t work_per_stage = 200'000;       // Each stage of Watches::serve() has this budget.
    std::uint64_t unsent_bytes_max = 16 << 20;    // Further events wait in the history.
    std::uint64_t changes_per_request = 200'000;  // A longer scan replies with its new cursor.
    std::uint64_t recent_revisions = 4'096;       // A watch within this distance uses the recent scan.
};

namespace watch_cost {
inline constexpr std::uint64_t change = 40;    // Reading one change from the history.
inline constexpr std::uint64_t probe = 20;     // One lookup in the range index.
inline constexpr std::uint64_t encoding = 60;  // Encoding one event, without copying its bytes.
inline constexpr std::uint64_t delivery = 30;  // Adding one event to a group, without the copy.
inline constexpr std::uint64_t move = 700;     // Moving one group into or out of an index.
inline constexpr std::uint64_t reply = 1'000;  // Sending one reply, without the copy.
[[nodiscard]] constexpr std::uint64_t copy(std::uint64_t bytes) {
    return bytes / 2;
}
}  // namespace watch_cost

// A step may begin while any work is left, so even the smallest budget makes progress.
class WatchBudget {
  public:
    explicit WatchBudget(std::uint64_t work) : left_(work) {}
    void spend(std::uint64_t work) { left_ -= std::min(left_, work); }
    [[nodiscard]] bool is_spent() const { return left_ == 0; }

  private:
    std::uint64_t left_;
};

}  // namespace kvbus::node
