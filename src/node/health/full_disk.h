// A node's reaction to a full disk, by the free space that alarms.h measures against --disk-free-min. Owned
// by the loop thread.
//
// - Below that floor a leader hands over to a voter with room (Succession). If there is none, or most
// voters are below their floors, it refuses writes that may grow.
// - Below a quarter of it a leader refuses all writes.
// - Below an eighth a node takes no more entries (raft::Core::set_room), and sends readers to other nodes.
//
// Entries under way go into the log's reserve (storage/space/reserve.h). A write to the log that fails all
// the same ends the process (kvd/server.cc).
#pragma once

#include <optional>
#include <string>

#include "node/health/alarms.h"
#include "node/health/succession.h"
#include "node/membership/members.h"
#include "node/node.h"
#include "node/replica.h"

namespace kvbus::node {

class FullDisk {
  public:
    FullDisk(const Config& config, Replica& replica, const Disk& disk, const Members& members, Alarms& alarms)
        : config_(config), replica_(replica), disk_(disk), members_(members), alarms_(alarms) {}

    void turn(Instant now);
    [[nodiscard]] bool leads_full_majority() const { return replica_.leads() && !most_have_room_; }

    // Each is the error to answer with, or nothing. A new write is also refused at the limit of memory.
    [[nodiscard]] std::optional<Error> refusal_of_write(Instant now, const machine::Change& change);
    [[nodiscard]] std::optional<Error> refusal_of_unproposed_writes(Instant now) const;
    [[nodiscard]] std::optional<Error> refusal_of_waiting_reads() const;

  private:
    void measure(Instant now);
    void hand_over_if_full(Instant now);
    [[nodiscard]] std::optional<Error> refusal_by_disks(Instant now, const machine::Change& change);
    [[nodiscard]] std::string names_without_room() const;

    const Config& config_;
    Replica& replica_;
    const Disk& disk_;
    const Members& members_;
    Alarms& alarms_;

    Succession succession_{config_.raft.election_timeout_min};
    Instant measured_for_writes_ = never;  // the writes that come in together share one measurement
    bool most_have_room_ = true;  // as of the last turn, since it asks about all voters; only a leader knows
};

}  // namespace kvbus::node
