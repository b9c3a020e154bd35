#include "storage/space/preallocation.h"

#include <string>
#include <utility>

#include <rocksdb/file_system.h>

#include "storage/space/reserve.h"
#include "storage/wal/log_file.h"

namespace kvbus::storage {
namespace {

// Entries reach a table only from a write-ahead log that is no segment.
FileSize size_of(const std::filesystem::path& file) {
    const bool is_large =
        file.extension() == plain_wal_extension ||
        (file.extension() == ".sst" && has_log_file(file.parent_path(), plain_wal_extension));
    return is_large ? FileSize::large : FileSize::small;
}

// Extends the preallocation ahead of the writes, if the filesystem supports that. Closing the file frees the
// unused part, which may refill the reserve.
class PreallocatedFile final : public rocksdb::FSWritableFileOwnerWrapper {
  public:
    PreallocatedFile(std::unique_ptr<rocksdb::FSWritableFile>&& file, std::size_t block, Reserve& reserve)
        : FSWritableFileOwnerWrapper(std::move(file)), block_(block), reserve_(reserve) {
        SetPreallocationBlockSize(block_);
        PrepareWrite(0, 1, {}, nullptr);
    }

    void PrepareWrite(std::size_t offset, std::size_t bytes, const rocksdb::IOOptions& options,
                      rocksdb::IODebugContext* debug) override {
        if (const std::size_t end = offset + bytes; end > prepared_) {
            const std::size_t wanted = (end - prepared_ + block_ - 1) / block_ * block_;
            while (target()->Allocate(prepared_, wanted, options, debug).IsNoSpace() &&
                   reserve_.release_space()) {
            }
            prepared_ += wanted;
        }
        target()->PrepareWrite(offset, bytes, options, debug);  // RocksDB tracks the allocation too.
    }

    rocksdb::IOStatus Close(const rocksdb::IOOptions& options, rocksdb::IODebugContext* debug) override {
        rocksdb::IOStatus status = FSWritableFileOwnerWrapper::Close(options, debug);
        reserve_.keep();
        return status;
    }

  private:
    std::size_t block_;
    Reserve& reserve_;
    std::size_t prepared_ = 0;
};

class Preallocating final : public rocksdb::FileSystemWrapper {
  public:
    explicit Preallocating(Reserve& reserve)
        : FileSystemWrapper(rocksdb::FileSystem::Default()), reserve_(reserve) {}

    [[nodiscard]] const char* Name() const override { return "RoomAhead"; }

    rocksdb::IOStatus NewWritableFile(const std::string& name, const rocksdb::FileOptions& options,
                                      std::unique_ptr<rocksdb::FSWritableFile>* file,
                                      rocksdb::IODebugContext* debug) override {
        const FileSize size = size_of(name);
        const std::size_t space = preallocated_bytes(size);
        rocksdb::IOStatus status = FileSystemWrapper::NewWritableFile(name, options, file, debug);
        const bool is_full = status.IsNoSpace() ||  // No inode is free.
                             (status.ok() && (*file)->Allocate(0, space, {}, debug).IsNoSpace());
        if (is_full && reserve_.give(size, name))
            status = FileSystemWrapper::ReopenWritableFile(name, options, file, debug);
        if (status.ok()) *file = std::make_unique<PreallocatedFile>(std::move(*file), space, reserve_);
        return status;
    }

    rocksdb::IOStatus DeleteFile(const std::string& name, const rocksdb::IOOptions& options,
                                 rocksdb::IODebugContext* debug) override {
        rocksdb::IOStatus status = FileSystemWrapper::DeleteFile(name, options, debug);
        reserve_.keep();
        return status;
    }

  private:
    Reserve& reserve_;
};

}  // namespace

std::shared_ptr<rocksdb::FileSystem> with_preallocation(Reserve& reserve) {
    return std::make_shared<Preallocating>(reserve);
}

}  // namespace kvbus::storage
