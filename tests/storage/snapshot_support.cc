#include "storage/snapshot_support.h"

#include <algorithm>
#include <optional>
#include <string>

#include <fmt/format.h>

#include "base/check.h"
#include "machine/machine.h"
#include "storage/support.h"
#include "wire/big_endian.h"

namespace kvbus::storage {
namespace {

namespace fs = std::filesystem;

constexpr std::size_t chunk_bytes = 300;

machine::Machine machine_with(std::uint64_t keys, std::uint64_t seed, std::size_t value_bytes) {
    machine::Machine machine;
    for (std::uint64_t round = 0; round < 2; ++round) {
        for (std::uint64_t n = 0; n < keys; ++n) {
            std::string value = fmt::format("{}/{}/{}/", seed, round, n);
            value.resize(value_bytes, '.');
            const std::string key = fmt::format("key {}", n);
            (void)machine.apply(machine::without_session(machine::Put{.key = key, .value = value}));
        }
    }
    return machine;
}

// A table begins with its first key: the bytes shared with the key before, its size with RocksDB's eight, the
// value's size as a varint, and the key. Only the keys of chunks have 16 bytes.
std::optional<std::uint64_t> snapshot_in_table(const fs::path& file) {
    const std::string table = file.extension() == ".sst" ? bytes_of(file) : "";
    if (table.size() < 32 || table[0] != 0 || table[1] != 16 + 8) return std::nullopt;
    const auto size_end =
        std::find_if(table.begin() + 2, table.end(), [](char byte) { return (byte & 0x80) == 0; });
    return wire::load_big_endian<std::uint64_t>(&size_end[1]);
}

}  // namespace

TestSnapshot snapshot_after(raft::EntryId last, std::uint64_t id, std::uint64_t keys,
                            std::size_t value_bytes) {
    machine::Machine machine = machine_with(keys, id, value_bytes);
    return wire::snapshot_of(machine, std::max(chunk_bytes, value_bytes),
                             {last, {{NodeId{0xa1}, NodeId{0xa2}, NodeId{0xa3}}}, NodeId{0xa2}, id});
}

raft::EntryId entry_id(std::uint64_t term, std::uint64_t index) {
    return {Term{term}, Index{index}};
}

void store(SnapshotStore& files, const TestSnapshot& snapshot) {
    for (const wire::SnapshotChunk& chunk : snapshot.chunks) {
        const auto stored = files.store(chunk);
        KV_CHECK(stored.ok(), stored.error().message);
    }
    const auto synced = files.sync(snapshot.id());
    KV_CHECK(synced.ok(), synced.error().message);
}

fs::path snapshot_path(const fs::path& dir, std::uint64_t id) {
    return dir / fmt::format("{:016x}.snapshot", id);
}

std::vector<fs::path> snapshot_paths(const fs::path& dir) {
    std::vector<fs::path> paths;
    for (const auto& file : fs::directory_iterator(dir)) {
        if (file.path().extension() == ".snapshot") paths.push_back(file.path());
        if (file.path().extension() == ".table") paths.push_back(file.path());
        if (const auto id = snapshot_in_table(file)) paths.push_back(snapshot_path(dir, *id));
    }
    std::ranges::sort(paths);
    return paths;
}

}  // namespace kvbus::storage
