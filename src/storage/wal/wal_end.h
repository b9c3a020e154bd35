// How a file of RocksDB's write-ahead log ends, or of its manifest, by its bytes alone. Pure.
// storage/wal/fragment.h has the format of both.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

namespace kvbus::storage {

enum class LastRecord : std::uint8_t {
    whole,
    torn,     // A power cut or a kill has interrupted the write.
    damaged,  // The record is invalid in another way, or a later write follows it.
};

struct WalEnd {
    LastRecord last = LastRecord::whole;
    std::size_t begin = 0;  // The last record begins at this offset.
};

// `durable` numbers a write that was synced, and `sector` is the size of an atomic write. Earlier records are
// only verified if the last one seems torn.
[[nodiscard]] WalEnd end_of_wal(std::string_view wal, std::uint64_t durable, std::size_t sector);

// Returns where a manifest's torn end begins. Edits are synced in groups, so valid ones may follow it.
[[nodiscard]] std::optional<std::size_t> torn_end_of_manifest(std::string_view manifest);

}  // namespace kvbus::storage
