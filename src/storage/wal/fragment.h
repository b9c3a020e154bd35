// RocksDB's log format, of its write-ahead log and its manifest (log_format.h and log_reader.cc of
// RocksDB 7.8): blocks of 32 KiB, in them fragments, each behind a checksum, a length and a type. A record is
// one fragment, or a first one, middle ones and a last one; all but the last fill their blocks. Less than a
// header's space at the end of a block is filled with zeros. Pure.
#pragma once

#include <bit>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "storage/crc32c.h"

namespace kvbus::storage {

enum class FragmentType : std::uint8_t { full = 1, first = 2, middle = 3, last = 4 };

// CRC32C as RocksDB stores it: rotated, and a constant added.
[[nodiscard]] inline std::uint32_t checksum_of(std::string_view bytes) {
    return std::rotr(crc32c_for_rocksdb()(0, bytes.data(), bytes.size()), 15) + 0xa282ead8;
}
[[nodiscard]] inline std::uint32_t crc_in(std::uint32_t checksum) {
    return std::rotl(checksum - 0xa282ead8, 15);
}

[[nodiscard]] inline std::uint64_t little_endian(std::string_view bytes) {
    std::uint64_t number = 0;
    for (std::size_t i = bytes.size(); i > 0; --i)
        number = (number << 8) | static_cast<unsigned char>(bytes[i - 1]);
    return number;
}

[[nodiscard]] inline std::size_t end_of_block(std::size_t at) {
    constexpr std::size_t block_bytes = 32 << 10;
    return at - at % block_bytes + block_bytes;
}

// The unverified bytes at a position where a fragment should begin.
struct Fragment {
    static constexpr std::size_t header_bytes = 7;

    std::uint32_t checksum = 0;
    std::size_t end = 0;  // Follows from the length field.
    FragmentType type{};
    std::string_view summed;  // The checksum covers the type and the data, which may be cut short.

    Fragment(std::string_view wal, std::size_t at)
        : checksum(static_cast<std::uint32_t>(little_endian(wal.substr(at, 4)))),
          end(at + header_bytes + little_endian(wal.substr(at + 4, 2))),
          type(static_cast<FragmentType>(wal[at + 6])),
          summed(wal.substr(at + 6, end - at - 6)) {}

    [[nodiscard]] bool begins_record() const {
        return type == FragmentType::full || type == FragmentType::first;
    }
    [[nodiscard]] bool continues_record() const {
        return type == FragmentType::middle || type == FragmentType::last;
    }
    [[nodiscard]] bool ends_record() const {
        return type == FragmentType::full || type == FragmentType::last;
    }
    [[nodiscard]] std::string_view data() const { return summed.substr(1); }
    [[nodiscard]] bool has_valid_checksum() const { return checksum == checksum_of(summed); }
};

}  // namespace kvbus::storage
