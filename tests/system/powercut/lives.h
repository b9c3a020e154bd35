// The lives of one cluster: it starts, is looked at, is written to, and loses its power, again and again, at
// any time of its life. Now and then it is another one, so that first starts are met too; a node comes late
// and needs a snapshot; a fourth one joins, and is removed. One thread.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "base/random.h"
#include "system/harness/cluster.h"
#include "system/powercut/disk.h"
#include "system/powercut/figures.h"
#include "system/powercut/load.h"
#include "system/powercut/promises.h"

namespace kvbus::powercut {

// Three nodes whose elections are quick, and that take snapshots and send them all the time.
[[nodiscard]] harness::ClusterOptions busy_cluster(int joiners);

class Lives {
  public:
    Lives(const harness::TestDir& dir, std::uint64_t seed, bool is_strict);

    // One life, up to its power cut. Throws Failure when it does not begin as it should.
    void live();

    [[nodiscard]] Figures figures() const;

  private:
    void begin_anew();
    void start();
    void write();
    void change_members();
    void expect_all_to_run();
    void cut();
    void wait_for_moment(std::uint64_t syncs_max);
    [[nodiscard]] std::uint64_t syncs() const;

    Random random_;
    std::vector<Disk> disks_;
    harness::Cluster cluster_;
    Promises promises_;
    std::optional<Load> load_;
    std::optional<int> late_;  // a node that is not started with the others
    bool all_have_log_ =
        false;  // else a start without one of them may wait for it (node/membership/newcomer.h)
    bool has_joiner_ = false;
    bool is_leaving_ = false;  // the joiner was asked to, and may end by itself
    int lives_left_ = 0;       // of this cluster
    Figures figures_;
};

}  // namespace kvbus::powercut
