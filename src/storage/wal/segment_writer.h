// Appends to a segment (sectors.h). One system call writes and syncs, past the page cache where the
// filesystem allows that. Owned by one thread at a time.
#pragma once

#include <array>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <string_view>
#include <utility>

#include "storage/file.h"
#include "storage/wal/sectors.h"

namespace kvbus::storage {

class Reserve;

class SegmentWriter {
  public:
    // Whole pages are written, so that the kernel reads nothing first. The size bounds what one sync stores:
    // a disk with slow flushes needs it large, and one that writes 10 MB/s must finish it well within a
    // second.
    struct alignas(page_bytes) Buffer : std::array<char, 4 << 20> {};

    // Begins at the start of the file, which is made if it is missing. On a full disk its space comes from
    // `reserve`. Errors, of all functions: no_space, io.
    [[nodiscard]] static Result<SegmentWriter> open(const std::filesystem::path& path, std::uint64_t segment,
                                                    Reserve& reserve, std::unique_ptr<Buffer> buffer);

    [[nodiscard]] Result<void> append(std::string_view bytes);
    [[nodiscard]] Result<void> sync();
    [[nodiscard]] std::uint64_t size() const { return size_; }  // Excludes the sectors' trailers.
    [[nodiscard]] std::unique_ptr<Buffer> take_buffer() && { return std::move(buffer_); }

  private:
    SegmentWriter(File file, std::uint64_t segment, Reserve& reserve, std::unique_ptr<Buffer> buffer);
    [[nodiscard]] std::size_t open_sector() const;  // Returns the buffer offset of the sector being filled.
    [[nodiscard]] std::uint64_t hash_of_kept_page() const;
    [[nodiscard]] Result<void> repair_kept_page();
    [[nodiscard]] Result<void> write_buffer(std::size_t bytes);

    File file_;
    SectorStamp stamp_;
    Reserve& reserve_;
    std::unique_ptr<Buffer> buffer_;
    std::uint64_t buffer_offset_ = 0;  // The buffer begins at this offset of the file.
    std::uint64_t allocated_;
    std::uint64_t size_ = 0;
    std::uint64_t synced_ = 0;
    std::uint64_t kept_hash_ = 0;  // Covers the synced bytes that the next sync writes again.
};

}  // namespace kvbus::storage
