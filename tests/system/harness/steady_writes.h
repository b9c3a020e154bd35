// One write at each interval, whether or not those before it have been answered: as users come, who do not
// wait for each other. It records what became of each. Any thread.
#pragma once

#include <condition_variable>
#include <cstdint>
#include <deque>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include <kvbus/client.h>

#include "base/clock.h"

namespace kvbus::harness {

struct WriteLoad {
    Duration interval;
    std::uint64_t keys = UINT64_MAX;  // They are load/0, load/1 and so on, written in turn.
    std::size_t value_bytes = 64;
};

// Of the writes that were answered in a stretch of time.
struct WriteTally {
    Duration lasted{};
    std::uint64_t acknowledged = 0;
    std::uint64_t others = 0;
    std::string first_failure{};
    Duration pause_max{};                 // between two acknowledgements
    Duration median{}, p99{}, longest{};  // from the call to its answer, whatever that was
};

class SteadyWrites {
  public:
    SteadyWrites(std::vector<std::string> endpoints, const WriteLoad& load);
    ~SteadyWrites() { stop(); }
    SteadyWrites(const SteadyWrites&) = delete;
    SteadyWrites& operator=(const SteadyWrites&) = delete;

    void go_on_for(Duration time);  // returns after it
    void stop();                    // returns when all are answered

    // Since the last call, or the start. A frozen cluster shows only in the writes that stop() waits for.
    WriteTally take();
    [[nodiscard]] std::uint64_t acknowledged() const;
    // The time from `since` to the first acknowledgement of a later write, in a term after `term`.
    [[nodiscard]] std::optional<Duration> first_acknowledged(Instant since, std::uint64_t term) const;
    // The number of keys that hold something older than what was acknowledged last, as this client reads
    // them.
    [[nodiscard]] std::uint64_t lost(const ClientOptions& reader) const;

  private:
    struct Answer {
        std::uint64_t number = 0;
        Instant asked, answered;
        std::uint64_t term = 0;
        std::optional<std::string> failure{};
    };

    void run();
    void write(std::uint64_t number);
    [[nodiscard]] std::string key_of(std::uint64_t number) const;

    const WriteLoad load_;
    mutable std::mutex mutex_;
    std::condition_variable changed_;
    bool stopping_ = false;
    std::uint64_t under_way_ = 0;
    std::deque<Answer> answers_;  // in the order of their arrival
    std::size_t answers_taken_ = 0;
    Instant taken_ = monotonic_now();
    Instant last_acknowledged_ = taken_;  // among the answers taken
    Client client_;
    std::thread thread_;
};

}  // namespace kvbus::harness
