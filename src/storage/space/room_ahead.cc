#include "storage/space/room_ahead.h"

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

// Some files need more than what was prepared at first, and more is then prepared before it is written. What
// a file does not need it gives back when it is closed, and the reserve takes that if it lacks some. Where
// the filesystem cannot promise space, the file is as any other.
class FileWithRoom final : public rocksdb::FSWritableFileOwnerWrapper {
  public:
    FileWithRoom(std::unique_ptr<rocksdb::FSWritableFile>&& file, std::size_t block, Reserve& reserve)
        : FSWritableFileOwnerWrapper(std::move(file)), block_(block), reserve_(reserve) {
        SetPreallocationBlockSize(block_);
        PrepareWrite(0, 1, {}, nullptr);
    }

    void PrepareWrite(std::size_t offset, std::size_t bytes, const rocksdb::IOOptions& options,
                      rocksdb::IODebugContext* debug) override {
        if (const std::size_t end = offset + bytes; end > prepared_) {
            const std::size_t wanted = (end - prepared_ + block_ - 1) / block_ * block_;
            while (target()->Allocate(prepared_, wanted, options, debug).IsNoSpace() &&
                   reserve_.give_up_room()) {
            }
            prepared_ += wanted;
        }
        target()->PrepareWrite(offset, bytes, options, debug);  // allocates it, if it is not, and remembers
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

class RoomAhead final : public rocksdb::FileSystemWrapper {
  public:
    explicit RoomAhead(Reserve& reserve)
        : FileSystemWrapper(rocksdb::FileSystem::Default()), reserve_(reserve) {}

    [[nodiscard]] const char* Name() const override { return "RoomAhead"; }

    rocksdb::IOStatus NewWritableFile(const std::string& name, const rocksdb::FileOptions& options,
                                      std::unique_ptr<rocksdb::FSWritableFile>* file,
                                      rocksdb::IODebugContext* debug) override {
        const FileSize size = size_of(name);
        const std::size_t room = room_of(size);
        rocksdb::IOStatus status = FileSystemWrapper::NewWritableFile(name, options, file, debug);
        const bool lacks_room = status.IsNoSpace() ||  // for its inode
                                (status.ok() && (*file)->Allocate(0, room, {}, debug).IsNoSpace());
        if (lacks_room && reserve_.give(size, name))
            status = FileSystemWrapper::ReopenWritableFile(name, options, file, debug);
        if (status.ok()) *file = std::make_unique<FileWithRoom>(std::move(*file), room, reserve_);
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

std::shared_ptr<rocksdb::FileSystem> make_room_ahead(Reserve& reserve) {
    return std::make_shared<RoomAhead>(reserve);
}

}  // namespace kvbus::storage
