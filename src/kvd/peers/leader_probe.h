// While a member loads a large state, asks the other members where the leader's log begins. If that is behind
// the end of the member's own log, a snapshot will replace the state, and the load can stop. The answer is
// only a hint: a node that gets no snapshot starts again, and loads its state. Main thread.
#pragma once

#include <atomic>
#include <cstdint>
#include <thread>
#include <vector>

#include "kvd/config.h"
#include "raft/types.h"

namespace kvbus::kvd {

class LeaderProbe {
  public:
    explicit LeaderProbe(const Config& config) : config_(config) {}

    // For StoreOptions::is_obsolete. The first call sends the questions, and no call waits for an answer.
    [[nodiscard]] bool is_obsolete(ClusterId cluster, const raft::Membership& membership, Index last);

  private:
    void ask(ClusterId cluster, const raft::Membership& membership);

    const Config& config_;
    bool has_asked_ = false;
    std::atomic<std::uint64_t> leader_log_start_ = 0;
    std::vector<std::jthread> askers_;
};

}  // namespace kvbus::kvd
