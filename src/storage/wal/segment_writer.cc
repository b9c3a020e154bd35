#include "storage/wal/segment_writer.h"

#include <cerrno>
#include <cstring>
#include <utility>

#include <fcntl.h>

#include "base/check.h"
#include "base/hash.h"
#include "storage/space/reserve.h"

namespace kvbus::storage {
namespace {

// Returns false if the disk is full. Without fallocate() support, the file grows as it is written.
bool allocate(const File& file, std::uint64_t bytes) {
    return fallocate(file.fd(), 0, 0, static_cast<off_t>(bytes)) == 0 || (errno != ENOSPC && errno != EDQUOT);
}

Result<File> open_preallocated(const std::filesystem::path& path, Reserve& reserve) {
    constexpr int flags = O_RDWR | O_CREAT | O_DSYNC;
    auto file = File::open(path, flags);
    const bool is_full = file.ok() ? !allocate(*file, preallocated_bytes(FileSize::large))
                                   : file.error().code == Code::no_space;
    if (is_full && reserve.give(FileSize::large, path)) return File::open(path, flags);
    // A failed allocation may keep all that was free, and RocksDB needs a little for its other files.
    if (is_full && file.ok()) static_cast<void>(file->truncate(0));
    return file;
}

}  // namespace

Result<SegmentWriter> SegmentWriter::open(const std::filesystem::path& path, std::uint64_t segment,
                                          Reserve& reserve, std::unique_ptr<Buffer> buffer) {
    auto file = open_preallocated(path, reserve);
    if (!file.ok()) return file.error();
    if (file->takes_direct_io()) fcntl(file->fd(), F_SETFL, O_DIRECT | O_DSYNC);
    KV_CHECK((fcntl(file->fd(), F_GETFL) & O_DSYNC) != 0, "nothing else makes a write to a segment durable");
    return SegmentWriter(std::move(*file), segment, reserve, std::move(buffer));
}

SegmentWriter::SegmentWriter(File file, std::uint64_t segment, Reserve& reserve,
                             std::unique_ptr<Buffer> buffer)
    : file_(std::move(file)),
      stamp_(segment),
      reserve_(reserve),
      buffer_(std::move(buffer)),
      allocated_(preallocated_bytes(FileSize::large)) {}

std::size_t SegmentWriter::open_sector() const {
    return size_ / sector_content_bytes * sector_bytes - buffer_offset_;
}

std::uint64_t SegmentWriter::hash_of_kept_page() const {
    return hash_bytes({buffer_->data(), stored_size(synced_) - buffer_offset_});
}

// The page may have been in memory for days, and a flipped bit would overwrite acknowledged entries.
Result<void> SegmentWriter::repair_kept_page() {
    if (synced_ == 0 || hash_of_kept_page() == kept_hash_) return {};
    const Result<std::size_t> read = file_.read({buffer_->data(), page_bytes}, buffer_offset_);
    if (!read) return read.error();
    if (hash_of_kept_page() == kept_hash_) return {};
    return Error{Code::io, "the end of " + file_.path().native() +
                               " is damaged in memory and on disk; test the memory of this machine"};
}

Result<void> SegmentWriter::append(std::string_view bytes) {
    if (synced_ == size_)
        if (auto repaired = repair_kept_page(); !repaired.ok()) return repaired;
    while (!bytes.empty()) {
        if (open_sector() == buffer_->size()) {
            if (auto synced = sync(); !synced.ok()) return synced;
        }
        char* sector = buffer_->data() + open_sector();
        const std::size_t used = size_ % sector_content_bytes;
        const std::size_t copied = bytes.copy(sector + used, sector_content_bytes - used);
        stamp_.seal(sector, used + copied);
        bytes.remove_prefix(copied);
        size_ += copied;
    }
    return {};
}

Result<void> SegmentWriter::sync() {
    if (synced_ == size_) return {};
    const std::size_t sealed = stored_size(size_) - buffer_offset_;
    const std::size_t padded = (sealed + page_bytes - 1) / page_bytes * page_bytes;
    std::memset(buffer_->data() + sealed, 0, padded - sealed);
    if (auto written = write_buffer(padded); !written.ok()) return written;
    synced_ = size_;
    // A page that is not full stays, and is written again with the next bytes.
    const std::size_t full = open_sector() / page_bytes * page_bytes;
    std::memmove(buffer_->data(), buffer_->data() + full, sealed - full);
    buffer_offset_ += full;
    kept_hash_ = hash_of_kept_page();
    return {};
}

Result<void> SegmentWriter::write_buffer(std::size_t bytes) {
    if (buffer_offset_ + bytes > allocated_) {
        allocated_ += buffer_->size();
        while (!allocate(file_, allocated_) && reserve_.release_space()) {
        }
    }
    // A copy-on-write filesystem needs free space even where the file has its blocks.
    for (;;) {
        Result<void> written = file_.write({buffer_->data(), bytes}, buffer_offset_);
        if (written || written.error().code != Code::no_space || !reserve_.release_space()) return written;
    }
}

}  // namespace kvbus::storage
