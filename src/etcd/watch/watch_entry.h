// The state of one watch within its stream. Owned by the loop thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>

#include "etcd/etcd.pb.h"
#include "etcd/threads/shared_state.h"
#include "etcd/watch/relayed_watch.h"
#include "etcd/watch/watch_cursor.h"
#include "etcd/watch/watch_request.h"

namespace kvbus::etcd {

using WatchId = std::int64_t;

enum class WatchState : std::uint8_t {
    starting,  // It waits in its stream's StartQueue, and has no cursor.
    running,   // Its relay delivers batches.
    paused,    // Its relay is stopped, and it waits until its stream resumes it.
};

// The periodic progress notification of one watch.
enum class Notice : std::uint8_t {
    unneeded,    // Events were sent since the last round.
    next_round,  // It becomes due if no event is sent until then.
    due,         // It is sent as soon as a node reports that there are no events.
};

struct WatchEntry {
    WatchEntry(WatchId given_id, pb::WatchCreate given, SharedState& shared)
        : id(given_id),
          request(std::move(given)),
          sent_before(shared.highest_revision_sent()),
          count(shared.watches),
          key_bytes(shared.watch_key_bytes) {
        count.set(1);
        key_bytes.set(key_bytes_of(request));
    }

    WatchId id;
    WatchState state = WatchState::starting;
    Notice notice = Notice::next_round;
    pb::WatchCreate request;
    std::optional<WatchCursor> cursor;  // It exists once `created` is sent.
    Revision sent_before;               // The server had sent this revision when the watch was requested.
    bool begins_at_compaction = false;
    RelayedWatch relay;
    RelayedWatch probe;                     // It asks for the store's revision while `relay` waits at a node.
    std::size_t batch_bytes = 0;            // This is the size of the latest batch.
    std::optional<Quota::Charge> reserved;  // It reserves memory for the first batch after a pause.
    Quota::Charge count, key_bytes;         // its part of the totals of all threads
};

}  // namespace kvbus::etcd
