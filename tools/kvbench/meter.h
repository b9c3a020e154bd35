// The measurement. All threads of a load share one Window; each connection counts in a Meter of its own.
// Errors count at all times, operations only in the window.
#pragma once

#include <atomic>
#include <cstdint>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include <kvbus/error.h>

#include "base/histogram.h"
#include "base/time.h"
#include "kvbench/timeline.h"

namespace kvbus::bench {

struct Tally {
    std::uint64_t ops = 0;     // operations that succeeded in the window
    Histogram latency;         // in nanoseconds; includes unsent operations, and late ones if they count
    std::uint64_t unsent = 0;  // operations that were due but had no slot when an open loop stopped
    std::uint64_t errors = 0;
    std::string first_error;  // empty when there was none

    void add(const Tally& other);
    void add_error(const Error& error, std::uint64_t count = 1);
};

// The measured time. One thread begins and ends it.
class Window {
  public:
    enum class Phase : std::uint8_t { before, open, after };

    // A timeline costs a lock for each operation. Call it before the load starts.
    void keep_timeline(Duration expected_length);
    void begin(Instant now);
    void end(Instant now);

    [[nodiscard]] Phase phase() const { return phase_.load(std::memory_order_acquire); }
    [[nodiscard]] Duration length() const { return ended_ - began_; }
    [[nodiscard]] std::vector<Sample> samples();  // empty without a timeline

    void add_to_timeline(Instant now, Duration latency);

  private:
    std::atomic<Phase> phase_{Phase::before};
    Instant began_{}, ended_{};
    std::mutex mutex_;  // for the contents of the timeline
    std::optional<Timeline> timeline_;
};

// Whether the latency of an operation that ends after the window counts. In an open loop it must: otherwise
// a stall at the end of the window would not show.
enum class Late : std::uint8_t { ignored, counted };

// One thread at a time records. Any thread may call completed().
class Meter {
  public:
    Meter(Window& window, Late late) : window_(window), late_(late) {}

    void succeeded(Instant started, Instant now);
    void failed(const Error& error);
    void unsent(Instant due, Instant now);  // the wait so far is a lower bound of the latency

    [[nodiscard]] std::uint64_t completed() const { return succeeded_.load(std::memory_order_relaxed); }
    [[nodiscard]] const Tally& tally() const { return tally_; }

  private:
    Window& window_;
    Late late_;
    Tally tally_;
    std::atomic<std::uint64_t> succeeded_{0};  // at all times; written by one thread, so a store is enough
};

}  // namespace kvbus::bench
