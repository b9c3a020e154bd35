// Replays etcd's events in kvbus, from a watch of all keys on a connection of its own.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "migration/source.h"
#include "migration/target.h"

namespace kvbus::migration {

// The keys and leases that occur in the replayed events.
struct Touched {
    std::set<std::string> keys;
    std::set<LeaseId> leases;
};

// Errors: those of Source and Target; compacted, when etcd no longer has the next events.
class Follower {
  public:
    // The first revision is that of the target if it may be incomplete, or else the one after it.
    [[nodiscard]] static Result<Follower> start(const Source& source, Target& target, Revision first);

    // Waits for events until the deadline, and replays those that have arrived, up to about one step.
    [[nodiscard]] Result<void> replay_some(Instant deadline);
    // Replays until kvbus has all events of this revision.
    [[nodiscard]] Result<void> catch_up(Revision revision);

    // Returns what was touched since the previous call. Nothing is recorded before the first call.
    [[nodiscard]] Touched take_touched();
    void close() { source_.connection().close(); }

  private:
    Follower(Source source, Target& target, Revision first);
    [[nodiscard]] Result<std::vector<pb::WatchReply>> receive(Instant deadline);

    Source source_;
    Target* target_;
    grpc::CallId stream_;
    Revision complete_;  // kvbus has all events up to this revision.
    std::optional<Touched> touched_;
};

}  // namespace kvbus::migration
