#include "node/snapshots/holder.h"

#include <algorithm>
#include <utility>

#include "base/sometimes.h"
#include "wire/portable_manifest.h"

namespace kvbus::node {
namespace {

constexpr std::size_t waiting_max = 64;

}  // namespace

SnapshotHolder::SnapshotHolder(Duration timeout, const wire::SnapshotManifest* manifest) : timeout_(timeout) {
    if (manifest != nullptr) make_current(*manifest);
}

void SnapshotHolder::make_current(const wire::SnapshotManifest& manifest) {
    id_ = manifest.meta.id;
    const std::uint64_t chunks = std::uint64_t{manifest.chunks[0]} + manifest.chunks[1];
    last_ = wire::chunk_at(manifest, chunks - 1).value_or(wire::ChunkName{});
    wire::encode_manifest(manifest_, manifest);
    level_ = manifest.header.level;
    wire::encode_manifest(portable_manifest_, wire::to_portable(manifest));
    guards_ = {wire::guard_chunk_after(manifest), guards_.front()};
    fetched_until_ = backed_up_until_ = Instant{};
}

const std::string& SnapshotHolder::manifest_for(machine::Level client_reads) const {
    return wire::needs_portable_form(level_, client_reads) ? portable_manifest_ : manifest_;
}

SnapshotHolder::Asked SnapshotHolder::asked(Instant now, const Fetcher& from, const wire::ChunkName& chunk,
                                            Disk& disk) {
    if (!holds(chunk.snapshot)) {
        sometimes(Sometimes::chunk_of_a_snapshot_that_is_gone);
        return Asked::gone;
    }
    postpone_next(now, from, chunk);
    const auto is_same = [&](const Waiting& waiting) {
        const auto* asking = std::get_if<NodeId>(&from);
        const auto* waits = std::get_if<NodeId>(&waiting.fetcher);
        return asking != nullptr && waits != nullptr && *asking == *waits && waiting.chunk == chunk;
    };
    if (std::ranges::any_of(waiting_, is_same)) return Asked::waits;
    if (waiting_.size() >= waiting_max) return Asked::queue_full;
    const bool is_read = std::ranges::find(waiting_, chunk, &Waiting::chunk) != waiting_.end();
    waiting_.push_back({from, chunk});
    if (!is_read) disk.read(chunk);
    return Asked::waits;
}

// Postpones the next snapshot. A client fetches in order, so it is done after the last chunk.
void SnapshotHolder::postpone_next(Instant now, const Fetcher& from, const wire::ChunkName& chunk) {
    if (std::holds_alternative<NodeId>(from)) {
        fetched_until_ = now + timeout_;
    } else {
        backed_up_until_ = chunk == last_ ? now : now + client_timeout;
    }
}

std::vector<SnapshotHolder::Fetcher> SnapshotHolder::waiting_for(const wire::ChunkName& chunk) {
    std::vector<Fetcher> fetchers;
    for (Waiting& waiting : waiting_) {
        if (waiting.chunk == chunk) fetchers.push_back(std::move(waiting.fetcher));
    }
    std::erase_if(waiting_, [&](const Waiting& waiting) { return waiting.chunk == chunk; });
    return fetchers;
}

wire::ChunkReply SnapshotHolder::reply_with(const wire::SnapshotChunk& chunk) const {
    if (!holds(chunk.name.snapshot)) return {.chunk = chunk.name};
    return {.chunk = chunk.name,
            .found = true,
            .manifest = manifest_,
            .bytes = chunk.bytes,
            .hash = wire::hash_of(chunk.name, chunk.bytes)};
}

}  // namespace kvbus::node
