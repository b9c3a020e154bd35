// Hardware CRC32C for RocksDB, whose Debian build checksums every byte of the log in software.
//
// crc32c.cc defines RocksDB's own function, and the dynamic linker prefers a program's definition. A RocksDB
// that calls another function keeps its own. The checksums are the same either way.
#pragma once

#include <cstddef>
#include <cstdint>

namespace kvbus::storage {

// Extends the checksum of the bytes so far by further bytes.
using Crc32c = std::uint32_t (*)(std::uint32_t crc, const char* bytes, std::size_t size);

// Uses ISA-L, which picks the instructions that this processor has.
[[nodiscard]] std::uint32_t hardware_crc32c(std::uint32_t crc, const char* bytes, std::size_t size);

// Returns `fast` if it agrees with `reference` on many sizes and alignments. Otherwise warns and falls back.
[[nodiscard]] Crc32c verified_crc32c(Crc32c fast, Crc32c reference);

// Returns the implementation that RocksDB uses. The first call verifies it. Any thread.
Crc32c crc32c_for_rocksdb();

}  // namespace kvbus::storage
