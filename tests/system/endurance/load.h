// Constant writes over some keys, as users come who do not wait for each other, and what became of them. Any
// thread.
#pragma once

#include <condition_variable>
#include <cstdint>
#include <map>
#include <mutex>
#include <string>
#include <vector>

#include "base/time.h"
#include "system/harness/steady_writes.h"

namespace kvbus::endurance {

struct Tally {
    std::uint64_t acknowledged = 0;
    std::uint64_t others = 0;
    Duration longest{};  // from the call to its answer, whatever that was
    std::string first_failure{};
};

class Load {
  public:
    Load(std::vector<std::string> endpoints, Duration interval);

    void go_on_for(Duration time);  // returns after it
    void reset_tally();
    // Waits for the answers to all writes in flight, which count too: a frozen cluster shows only in those.
    [[nodiscard]] Tally finish();

    // The keys that hold something older than what was acknowledged last.
    [[nodiscard]] std::uint64_t lost(const std::vector<std::string>& endpoints) const;

  private:
    void answered(std::uint64_t number, Instant asked, const Result<PutResult>& result);

    mutable std::mutex mutex_;
    std::condition_variable never_;
    Tally tally_;
    std::map<std::string, std::uint64_t>
        newest_;                    // of each key, the number of the last write that was acknowledged
    harness::SteadyWrites writes_;  // the last, since its answers use the others
};

}  // namespace kvbus::endurance
