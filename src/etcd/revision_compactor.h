// etcd's auto-compaction-mode revision: every five minutes, the leader compacts all but the newest revisions.
// Owned by the thread that accepts.
#pragma once

#include "client/extensions.h"
#include "etcd/gateway.h"

namespace kvbus::etcd {

class RevisionCompactor {
  public:
    explicit RevisionCompactor(Instant now) : next_(now + interval) {}

    void tick(Instant now, Gateway& gateway) {
        if (gateway.options.retained_revisions == 0 || now < next_) return;
        next_ = now + interval;
        gateway.tasks.post([&gateway] { compact(gateway); });
    }

  private:
    static constexpr Duration interval = std::chrono::minutes{5};

    // The next round makes up for a failure.
    static void compact(Gateway& gateway) {
        const Header known = gateway.cluster.header();
        const std::uint64_t retained = gateway.options.retained_revisions;
        if (known.leader != known.node || known.revision.value <= retained || gateway.is_migrating()) return;
        client::compact_async(*gateway.root, {.revision = Revision{known.revision.value - retained}},
                              [](const auto&) {});
    }

    Instant next_;
};

}  // namespace kvbus::etcd
