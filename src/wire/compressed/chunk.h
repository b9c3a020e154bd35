// The compressed form of a snapshot's chunk, from level_compression on (PROTOCOL.md, 14). Pure.
//
// The form is the byte 0xc1, which begins no msgpack value; the size and the hash of the plain chunk; and a
// zstd frame. A manifest sums the plain sizes and hashes, since the output of zstd varies with its version.
// So a client can save and check a backup without a decompressor, and one snapshot may mix both forms.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "wire/big_endian.h"
#include "wire/snapshot.h"

namespace kvbus::wire {

inline constexpr char compressed_mark = '\xc1';
inline constexpr std::size_t plain_size_offset = 1;
inline constexpr std::size_t plain_hash_offset = plain_size_offset + sizeof(std::uint32_t);
inline constexpr std::size_t compressed_head_bytes = plain_hash_offset + sizeof(std::uint64_t);

[[nodiscard]] inline bool is_compressed(std::string_view chunk) {
    return chunk.size() >= compressed_head_bytes && chunk.front() == compressed_mark;
}

[[nodiscard]] inline std::string compressed_head_of(const SnapshotChunk& plain) {
    std::string head(compressed_head_bytes, compressed_mark);
    store_big_endian(head.data() + plain_size_offset, static_cast<std::uint32_t>(plain.bytes.size()));
    store_big_endian(head.data() + plain_hash_offset, hash_of(plain.name, plain.bytes));
    return head;
}

// Both take a chunk in either form.
[[nodiscard]] inline std::uint64_t plain_size_of(std::string_view chunk) {
    return is_compressed(chunk) ? load_big_endian<std::uint32_t>(chunk.data() + plain_size_offset)
                                : chunk.size();
}
[[nodiscard]] inline std::uint64_t plain_hash_of(const ChunkName& name, std::string_view chunk) {
    return is_compressed(chunk) ? load_big_endian<std::uint64_t>(chunk.data() + plain_hash_offset)
                                : hash_of(name, chunk);
}

}  // namespace kvbus::wire
