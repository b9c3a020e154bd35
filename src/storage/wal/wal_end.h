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
    torn,     // as a write that was under way when the power failed or the process was killed
    damaged,  // in another way, or something follows that was written later
};

struct WalEnd {
    LastRecord last = LastRecord::whole;
    std::size_t begin = 0;  // of the last record
};

// `durable`: a write of this number was synced. Damage before the last record is not looked for; but a last
// one that is torn has only whole ones before it. `sector`: so many of these bytes reach the disk whole or
// not at all.
[[nodiscard]] WalEnd end_of_wal(std::string_view wal, std::uint64_t durable, std::size_t sector);

// Where the end of a manifest begins that a power cut left in part; nothing when there is none. Several edits
// are synced together there, so whole ones may follow one that is not.
[[nodiscard]] std::optional<std::size_t> torn_end_of_manifest(std::string_view manifest);

}  // namespace kvbus::storage
