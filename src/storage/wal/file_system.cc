#include "storage/wal/file_system.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include <rocksdb/file_system.h>

#include "storage/wal/log_file.h"
#include "storage/wal/segments.h"
#include "storage/wal/type_guard.h"

namespace kvbus::storage {
namespace {

using rocksdb::IODebugContext;
using rocksdb::IOOptions;
using rocksdb::IOStatus;

template <class T>
IOStatus status_of(const Result<T>& result) {
    if (result.ok()) return {};
    const Error& error = result.error();
    if (error.code == Code::no_space) return IOStatus::NoSpace(error.message);
    if (error.code == Code::damaged) return IOStatus::Corruption(error.message);
    return IOStatus::IOError(error.message);
}

class WrittenSegment final : public rocksdb::FSWritableFile {
  public:
    WrittenSegment(SegmentWriter writer, std::uint64_t segment, Segments& segments)
        : writer_(std::move(writer)), segment_(segment), segments_(segments) {}
    ~WrittenSegment() override { segments_.closed(std::move(writer_)); }

    using FSWritableFile::Append;
    IOStatus Append(const rocksdb::Slice& bytes, const IOOptions&, IODebugContext*) override {
        const auto appended = writer_.append(bytes.ToStringView());
        segments_.appended({segment_, writer_.size()});
        return status_of(appended);
    }
    IOStatus Sync(const IOOptions&, IODebugContext*) override { return status_of(writer_.sync()); }
    // Each write of the log is synced, and a write that failed is never tried again.
    IOStatus Flush(const IOOptions&, IODebugContext*) override { return {}; }
    IOStatus Close(const IOOptions&, IODebugContext*) override { return {}; }
    std::uint64_t GetFileSize(const IOOptions&, IODebugContext*) override { return writer_.size(); }

  private:
    SegmentWriter writer_;
    std::uint64_t segment_;
    Segments& segments_;
};

// The segment is read whole, so that a hole is not mistaken for its end.
class ReplayedSegment final : public rocksdb::FSSequentialFile {
  public:
    IOStatus load(const std::filesystem::path& path) {
        const auto file = LogFile::open(path);
        if (!file.ok()) return status_of(file);
        const auto content = file->read_all(buffer_);
        if (content.ok()) unread_ = *content;
        return status_of(content);
    }

    IOStatus Read(std::size_t size, const IOOptions&, rocksdb::Slice* result, char* scratch,
                  IODebugContext*) override {
        *result = {scratch, unread_.copy(scratch, size)};
        return Skip(size);
    }
    IOStatus Skip(std::uint64_t size) override {
        unread_.remove_prefix(std::min<std::size_t>(size, unread_.size()));
        return {};
    }

  private:
    std::string buffer_;
    std::string_view unread_;
};

class SegmentFileSystem final : public rocksdb::FileSystemWrapper {
  public:
    SegmentFileSystem(const std::shared_ptr<FileSystem>& base, Segments& segments)
        : FileSystemWrapper(base), segments_(segments) {}

    [[nodiscard]] const char* Name() const override { return "Segments"; }

    IOStatus GetChildren(const std::string& dir, const IOOptions& options, std::vector<std::string>* names,
                         IODebugContext* debug) override {
        IOStatus status = target()->GetChildren(dir, options, names, debug);
        for (std::string& name : *names) {
            const auto segment = file_number(name, segment_extension);
            if (segment && segments_.contains(*segment)) name = log_file_name(*segment, plain_wal_extension);
        }
        return status;
    }

    IOStatus NewWritableFile(const std::string& name, const rocksdb::FileOptions& options,
                             std::unique_ptr<rocksdb::FSWritableFile>* file, IODebugContext* debug) override {
        const auto segment = file_number(name, plain_wal_extension);
        if (!segment || !segments_.is_enabled()) return target()->NewWritableFile(name, options, file, debug);
        auto writer = segments_.begin(*segment);
        if (writer.ok()) *file = std::make_unique<WrittenSegment>(std::move(*writer), *segment, segments_);
        return status_of(writer);
    }

    // RocksDB reopens a log only to free its unused space, which storage/wal/torn_end.h has already done.
    IOStatus ReopenWritableFile(const std::string& name, const rocksdb::FileOptions& options,
                                std::unique_ptr<rocksdb::FSWritableFile>* file,
                                IODebugContext* debug) override {
        if (segment_of(name)) return IOStatus::NotSupported();
        return target()->ReopenWritableFile(name, options, file, debug);
    }

    IOStatus NewSequentialFile(const std::string& name, const rocksdb::FileOptions& options,
                               std::unique_ptr<rocksdb::FSSequentialFile>* file,
                               IODebugContext* debug) override {
        const auto segment = segment_of(name);
        IOStatus status =
            segment ? replay(*segment, file) : target()->NewSequentialFile(name, options, file, debug);
        const bool is_log = file_number(name, plain_wal_extension) ||
                            std::filesystem::path(name).filename().native().starts_with("MANIFEST-");
        if (status.ok() && is_log) *file = with_type_guard(std::move(*file));
        return status;
    }

    IOStatus GetFileSize(const std::string& name, const IOOptions& options, std::uint64_t* size,
                         IODebugContext* debug) override {
        const auto segment = segment_of(name);
        if (!segment) return target()->GetFileSize(name, options, size, debug);
        const auto file = LogFile::open(segments_.path_of(*segment));
        const auto content = file.ok() ? file->content_size() : file.error();
        if (content.ok()) *size = *content;
        return status_of(content);
    }

    // RocksDB copies a file that it cannot link, but only after some of the errors that link(2) has for that.
    IOStatus LinkFile(const std::string& from, const std::string& to, const IOOptions& options,
                      IODebugContext* debug) override {
        const IOStatus status = target()->LinkFile(from, to, options, debug);
        return status.ok() || status.IsNoSpace() ? status : IOStatus::NotSupported();
    }

    IOStatus DeleteFile(const std::string& name, const IOOptions& options, IODebugContext* debug) override {
        const auto segment = segment_of(name);
        if (!segment) return target()->DeleteFile(name, options, debug);
        segments_.flushed(*segment);
        return {};
    }

  private:
    IOStatus replay(std::uint64_t segment, std::unique_ptr<rocksdb::FSSequentialFile>* file) const {
        auto replayed = std::make_unique<ReplayedSegment>();
        IOStatus status = replayed->load(segments_.path_of(segment));
        if (status.ok()) *file = std::move(replayed);
        return status;
    }

    [[nodiscard]] std::optional<std::uint64_t> segment_of(const std::string& name) const {
        const auto number = file_number(name, plain_wal_extension);
        return number && segments_.contains(*number) ? number : std::nullopt;
    }

    Segments& segments_;
};

}  // namespace

std::shared_ptr<rocksdb::FileSystem> with_segments(const std::shared_ptr<rocksdb::FileSystem>& base,
                                                   Segments& segments) {
    return std::make_shared<SegmentFileSystem>(base, segments);
}

}  // namespace kvbus::storage
