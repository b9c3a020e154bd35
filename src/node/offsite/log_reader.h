// Serves the applied log to the uploader of an off-site copy. Owned by the loop thread.
//
// No entry is kept for a reader, so a slow one costs the member nothing, and begins anew from a snapshot.
#pragma once

#include <vector>

#include "node/answers.h"
#include "node/replica.h"
#include "wire/offsite.h"

namespace kvbus::node {

class LogReader {
  public:
    LogReader(const Replica& replica, Disk& disk, Answers& answers, Instant now)
        : replica_(replica), disk_(disk), answers_(answers), last_change_(now) {}

    void serve(Instant now, const Requester& requester, const wire::LogRequest& request);
    // A fetch that names no follower is one of this reader's.
    void fetched(Instant now, const raft::LogFetch& fetch, const std::vector<raft::Entry>& entries);
    void state_changed(Instant now) { last_change_ = now; }

  private:
    struct Waiting {
        Requester requester;
        wire::LogPlace after;
    };
    void answer(Instant now, const Waiting& reader, std::vector<raft::Entry> entries);

    const Replica& replica_;
    Disk& disk_;
    Answers& answers_;
    Instant last_change_;
    std::vector<Waiting> waiting_;  // for the disk
};

}  // namespace kvbus::node
