// The layout of a segment, one file of the write-ahead log from level 5 on. Pure.
//
// A sync is cheapest when it overwrites blocks that the file has already, so segments are recycled. Their old
// bytes must never pass for new ones. So each sector of 512 bytes, the unit that a disk writes whole, holds
// 504 bytes of content and a trailer: a stamp that follows from the segment's number, and how many of the
// bytes are used. A sector with another stamp counts as never written.
//
// The content thus behaves as a file that grows: it ends in the last stamped sector, and a sector that a
// power cut took away reads as zeros.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

namespace kvbus::storage {

constexpr std::size_t sector_bytes = 512;
constexpr std::size_t sector_content_bytes = 504;

// The bytes of the sectors that hold so much content.
[[nodiscard]] constexpr std::uint64_t stored_size(std::uint64_t content_bytes) {
    return (content_bytes + sector_content_bytes - 1) / sector_content_bytes * sector_bytes;
}

class SectorStamp {
  public:
    explicit SectorStamp(std::uint64_t segment);

    // Completes a sector whose first `used` bytes are content.
    void seal(char* sector, std::size_t used) const;

    // Moves the content of these sectors to their front, and returns its size. Nothing when a trailer has a
    // flipped bit.
    [[nodiscard]] std::optional<std::size_t> unseal(std::span<char> sectors) const;

    // Whether the sector was written by no segment, and is not blank either.
    [[nodiscard]] bool is_garbled(const char* sector) const;

  private:
    std::uint64_t segment_;
    std::uint64_t stamp_;  // 48 bits
};

}  // namespace kvbus::storage
