#include "wire/snapshot.h"

#include "base/hash.h"
#include "wire/big_endian.h"
#include "wire/portable_manifest.h"
#include "wire/stored_record.h"

namespace kvbus::wire {
namespace {

// Of all that stands before it, at the end.
constexpr std::size_t own_hash_bytes = 8;

}  // namespace

std::uint64_t hash_of(const ChunkName& name, std::string_view bytes) {
    std::array<char, 13> head{};
    store_big_endian(head.data(), name.snapshot);
    head[8] = static_cast<char>(name.section);
    store_big_endian(head.data() + 9, name.number);
    return hash_bytes(bytes, hash_bytes({head.data(), head.size()}));
}

std::optional<ChunkName> chunk_at(const SnapshotManifest& manifest, std::uint64_t place) {
    for (std::size_t section = 0; section < snapshot_sections; ++section) {
        if (place < manifest.chunks[section])
            return ChunkName{manifest.meta.id, static_cast<SnapshotSection>(section),
                             static_cast<std::uint32_t>(place)};
        place -= manifest.chunks[section];
    }
    return std::nullopt;
}

std::string described(const ChunkName& name) {
    return "chunk " + std::to_string(name.number) + " of the " +
           (name.section == SnapshotSection::state ? "state" : "changes") + " of snapshot " +
           std::to_string(name.snapshot);
}

void encode_manifest(std::string& out, const SnapshotManifest& manifest) {
    const bool has_level = manifest.header.level > machine::level_first && !portable_level(manifest);
    const std::uint64_t version = has_level ? manifest_version_with_level : stored_record_version;
    write_stored(
        out, [&](auto& io) { manifest_fields(io, manifest, version); }, version);
    std::array<char, own_hash_bytes> hash{};
    store_big_endian(hash.data(), hash_bytes(out));
    out.append(hash.data(), hash.size());
}

Result<SnapshotManifest> decode_manifest(std::string_view bytes) {
    const Error damaged{Code::damaged, "the manifest of a snapshot is damaged: its hash is another"};
    if (bytes.size() < own_hash_bytes) return damaged;
    const std::string_view content = bytes.substr(0, bytes.size() - own_hash_bytes);
    if (load_big_endian<std::uint64_t>(bytes.data() + content.size()) != hash_bytes(content)) return damaged;

    SnapshotManifest manifest;
    const auto visit = [&](auto& io, std::uint64_t version) { manifest_fields(io, manifest, version); };
    const auto read = read_stored("manifest of a snapshot", content, visit, manifest_version_with_level);
    if (!read.ok()) return read.error();
    if (const Result<void> known = check_level(manifest); !known) return known.error();
    manifest.header.level = portable_level(manifest).value_or(manifest.header.level);
    return manifest;
}

Result<void> check_level(const SnapshotManifest& manifest) {
    if (manifest.header.level <= machine::level_newest) return {};
    return Error{Code::unsupported, "the snapshot is of a cluster at level " +
                                        std::to_string(manifest.header.level.value) +
                                        ", which only a newer version of kvbus reads; start that version"};
}

}  // namespace kvbus::wire
