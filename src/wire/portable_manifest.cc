#include "wire/portable_manifest.h"

namespace kvbus::wire {
namespace {

constexpr std::uint64_t portable_holder = 0x6b76'6c65'7665'6c00;  // "kvlevel", then the level
constexpr std::uint64_t level_mask = 0xff;
static_assert(machine::level_newest.value <= level_mask);

}  // namespace

bool needs_portable_form(machine::Level snapshot, machine::Level client_reads) {
    return snapshot >= machine::level_access_control && snapshot > client_reads;
}

ChunkName guard_chunk_after(const SnapshotManifest& manifest) {
    return {manifest.meta.id, SnapshotSection::changes, manifest.chunks.back()};
}

SnapshotManifest to_portable(SnapshotManifest manifest) {
    manifest.meta.holder = NodeId{portable_holder | manifest.header.level.value};
    manifest.hash += hash_of(guard_chunk_after(manifest), {});
    ++manifest.chunks.back();
    return manifest;
}

SnapshotManifest from_portable(SnapshotManifest manifest) {
    if (!portable_level(manifest)) return manifest;
    manifest.meta.holder = {};
    --manifest.chunks.back();
    manifest.hash -= hash_of(guard_chunk_after(manifest), {});
    return manifest;
}

std::optional<machine::Level> portable_level(const SnapshotManifest& manifest) {
    const std::uint64_t holder = manifest.meta.holder.value;
    if ((holder & ~level_mask) != portable_holder || manifest.chunks.back() == 0) return std::nullopt;
    return machine::Level{holder & level_mask};
}

}  // namespace kvbus::wire
