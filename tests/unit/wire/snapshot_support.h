// Snapshots of machines, for tests of what is stored and read again.
#pragma once

#include <string>
#include <vector>

#include "base/check.h"
#include "wire/image_verifier.h"
#include "wire/limits.h"
#include "wire/snapshot.h"

namespace kvbus::wire {

struct Snapshot {
    SnapshotManifest manifest;
    std::vector<SnapshotChunk> chunks;

    [[nodiscard]] std::uint64_t id() const { return manifest.meta.id; }
};

inline Snapshot snapshot_of(machine::Machine& machine, std::size_t chunk_bytes = limits::snapshot_chunk_bytes,
                            const raft::SnapshotMeta& meta = {
                                {Term{2}, Index{3}}, {{NodeId{1}, NodeId{2}}}, NodeId{1}, 7}) {
    Snapshot snapshot;
    ImageWriter writer(meta.id, chunk_bytes,
                       [&](SnapshotChunk chunk) { snapshot.chunks.push_back(std::move(chunk)); });
    snapshot.manifest.meta = meta;
    snapshot.manifest.header = machine.begin_image(writer);
    while (!machine.continue_image(100)) {
    }
    writer.finish(snapshot.manifest);
    return snapshot;
}

// Chunks of one section follow each other, whatever stands between them.
auto read_with(auto&& reader, const Snapshot& snapshot) -> decltype(reader.finish()) {
    for (const SnapshotSection section : {SnapshotSection::state, SnapshotSection::changes}) {
        for (const SnapshotChunk& chunk : snapshot.chunks) {
            if (chunk.name.section != section) continue;
            if (const auto added = reader.add(chunk.name, chunk.bytes); !added.ok()) return added.error();
        }
    }
    return reader.finish();
}

// Each snapshot that a test builds, damaged or not, must get the same verdict from ImageVerifier.
inline Result<machine::Machine> built_from(const Snapshot& snapshot, const machine::Limits& limits = {}) {
    auto built = read_with(ImageReader(limits, snapshot.manifest), snapshot);
    const auto verified = read_with(ImageVerifier(limits, snapshot.manifest), snapshot);
    KV_CHECK(verified.ok() == built.ok());
    KV_CHECK(built.ok() || verified.error().message == built.error().message);
    return built;
}

}  // namespace kvbus::wire
