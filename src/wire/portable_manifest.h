// The form of a manifest that a client of any release can save as a backup (PROTOCOL.md, 15). Pure.
//
// Released clients decode a manifest, refuse a level that they do not know, and write only the fields that
// they know. A portable manifest therefore has version 1, which has no level, and differs in two ways:
//   - `holder`, which means nothing in a backup, carries the level;
//   - the snapshot ends with an empty *guard chunk*. Every released client saves and verifies an empty chunk,
//     while every released node takes it for a missing one and refuses to start.
#pragma once

#include <optional>

#include "wire/snapshot.h"

namespace kvbus::wire {

// Up to level 8 a cluster may have nodes that cannot restore the portable form.
[[nodiscard]] bool needs_portable_form(machine::Level snapshot, machine::Level client_reads);
[[nodiscard]] SnapshotManifest to_portable(SnapshotManifest manifest);

[[nodiscard]] SnapshotManifest from_portable(SnapshotManifest manifest);  // Keeps other forms unchanged.
[[nodiscard]] ChunkName guard_chunk_after(const SnapshotManifest& manifest);

// Returns nothing when the manifest is not portable.
[[nodiscard]] std::optional<machine::Level> portable_level(const SnapshotManifest& manifest);

}  // namespace kvbus::wire
