// One watch within its stream: what its request means, and its state. Owned by the loop thread.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>

#include "etcd/etcd.pb.h"
#include "etcd/rpc/errors.h"
#include "etcd/threads/shared_state.h"
#include "etcd/watch/relayed_watch.h"
#include "etcd/watch/watch_cursor.h"

namespace kvbus::etcd {

[[nodiscard]] inline std::size_t key_bytes_of(const pb::WatchCreate& request) {
    return request.key().size() + request.range_end().size();
}

[[nodiscard]] inline WatchOptions watch_options(const pb::WatchCreate& request, Revision from) {
    const auto filters = [&](pb::WatchCreate::Filter kind) {
        return std::ranges::count(request.filters(), kind) > 0;
    };
    return {.range_end = request.range_end(),
            .revision = from,
            .prev_kv = request.prev_kv(),
            .no_put = filters(pb::WatchCreate::NOPUT),
            .no_delete = filters(pb::WatchCreate::NODELETE),
            .progress = true};
}

// The values that the compacted revision replaced are gone.
[[nodiscard]] inline std::vector<WatchEvent> without_previous_at(Revision compacted,
                                                                 std::vector<WatchEvent> events) {
    for (WatchEvent& event : events)
        if (event.kv.mod_revision == compacted) event.previous.reset();
    return events;
}

// Returns the reason for which etcd cancels such a watch at once.
[[nodiscard]] inline std::optional<std::string_view> refusal_as_invalid(const pb::WatchCreate& request) {
    if (!request.range_end().empty() && request.range_end() != open_end() &&
        request.range_end() <= request.key())
        return errors::empty_watch_range;
    if (request.start_revision() < 0) return errors::compacted.text;
    return std::nullopt;
}

using WatchId = std::int64_t;

enum class WatchState : std::uint8_t {
    starting,  // Waiting in its stream's StartQueue, without a cursor.
    running,   // The relay delivers batches.
    paused,    // The relay is stopped until the stream resumes the watch.
};

// The periodic progress notification of one watch.
enum class Notice : std::uint8_t {
    unneeded,    // Events were sent since the last round.
    next_round,  // Due at the next round, unless an event is sent until then.
    due,         // To be sent as soon as a node reports that there are no events.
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

    // A node has confirmed with its leader that no watch can begin at `from` yet. If this server has sent
    // the revision before `from`, then the cluster has lost that revision, as when all members return to
    // older disks, and the watch must not insist on it.
    void note_future(Revision from) {
        if (from.value <= sent_before.value + 1) sent_before = {};
    }

    WatchId id;
    WatchState state = WatchState::starting;
    Notice notice = Notice::next_round;
    pb::WatchCreate request;
    std::optional<WatchCursor> cursor;  // Set once `created` is sent.
    Revision sent_before;               // The server had sent this revision when the watch was requested.
    bool begins_at_compaction = false;
    RelayedWatch relay;
    RelayedWatch probe;                     // Asks for the store's revision while `relay` waits at a node.
    std::size_t batch_bytes = 0;            // Size of the latest batch.
    std::optional<Quota::Charge> reserved;  // Memory reserved for the first batch after a pause.
    Quota::Charge count, key_bytes;         // The watch's part of the totals of all threads.
};

}  // namespace kvbus::etcd
