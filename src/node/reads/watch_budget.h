// The bounds on the work that a turn does for watches. Work is counted and never timed, so that the simulator
// can repeat a run. A unit is about a nanosecond.
#pragma once

#include <algorithm>
#include <cstdint>

namespace kvbus::node {

struct WatchPace {
    std::uint64_t work_per_stage = 200'000;       // a turn has eight stages: watches.cc
    std::uint64_t held_bytes_max = 16 << 20;      // of unsent events; further changes wait in the history
    std::uint64_t changes_per_request = 200'000;  // of the history; then the client learns its new position
    std::uint64_t recent_revisions = 4'096;       // a request that is no further behind counts as recent
};

namespace watch_cost {
inline constexpr std::uint64_t change = 40;    // to read it from the history
inline constexpr std::uint64_t probe = 20;     // of the index of ranges
inline constexpr std::uint64_t encoding = 60;  // of an event, besides its bytes
inline constexpr std::uint64_t delivery = 30;  // of an event to a group, besides its bytes
inline constexpr std::uint64_t move = 700;     // of a group into or out of an index
inline constexpr std::uint64_t reply = 1'000;  // besides its bytes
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
