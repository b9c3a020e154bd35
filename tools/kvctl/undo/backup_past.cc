// A backup as the past of a revert. Its records are filtered while the file is read.
#include <filesystem>
#include <map>
#include <sstream>

#include "base/clock.h"
#include "base/descriptor.h"
#include "compression/chunks.h"
#include "kvctl/input.h"
#include "kvctl/progress.h"
#include "kvctl/range_pages.h"
#include "kvctl/undo/past.h"
#include "machine/past_ttl.h"
#include "wire/backup.h"
#include "wire/image_parts.h"

namespace kvbus::kvctl {
namespace {

class BackupPast final : public Past {
  public:
    BackupPast(std::string path, std::unique_ptr<std::istream> file, const wire::BackupHead& head)
        : path_(std::move(path)),
          file_(std::move(file)),
          time_(head.manifest.header.time),
          backup_{.oldest = std::max(head.manifest.header.compacted, Revision{1}),
                  .newest = head.manifest.header.revision,
                  .taken = head.taken,
                  .is_converted = head.cluster.value == head.manifest.meta.id,
                  .cluster = head.cluster} {}

    PageSource pages(const KeyRange& range, Revision at) override {
        auto records = std::make_shared<Result<std::map<std::string, KeyValue>>>(records_in(range, at));
        return [records]() -> Result<std::vector<KeyValue>> {
            if (!*records) return records->error();
            std::vector<KeyValue> page;
            while (page.size() < page_keys && !(*records)->empty())
                page.push_back(std::move((*records)->extract((*records)->begin()).mapped()));
            return page;
        };
    }

    Result<void> visit(const KeyFilter& filter, Revision at, Revision /*until*/,
                       const VisitRecord& visit) override {
        return read(filter, [&](const machine::Record& record) {
            if (record.mod_revision <= at) visit(machine::owned(record));
        });
    }

    Result<std::vector<WatchEvent>> versions(const std::string& key) override {
        std::vector<WatchEvent> versions;
        const Result<void> done = read({{key, {}}}, [&](const machine::Record& record) {
            versions.push_back({.is_put = record.version != 0, .kv = machine::owned(record)});
        });
        if (!done) return done.error();
        return versions;
    }

    Result<void> visit_keys(const KeyFilter& filter, const VisitKey& visit) override {
        return read(filter, [&](const machine::Record& record) { visit(std::string(record.key)); });
    }

    [[nodiscard]] const Backup* backup() const override { return &backup_; }

  private:
    // A backup has the deadlines of live keys only, so whether an earlier record had a TTL may be unknown.
    Result<std::map<std::string, KeyValue>> records_in(const KeyRange& range, Revision at) {
        std::map<std::string, KeyValue> records;
        const Result<void> done = read({range}, [&](const machine::Record& record) {
            const std::string key(record.key);
            if (record.mod_revision <= at && record.version != 0) {
                records[key] = machine::owned(record);
            } else if (record.mod_revision <= at) {
                records.erase(key);
            } else if (const auto replaced = records.find(key); replaced != records.end()) {
                replaced->second.ttl = machine::ttl_unknown;
            }
        });
        if (!done) return done.error();
        for (auto& [key, record] : records) {
            const auto deadline = deadlines_.find(key);
            if (deadline == deadlines_.end() || record.ttl == machine::ttl_unknown) continue;
            const auto left = std::chrono::ceil<std::chrono::milliseconds>(deadline->second - time_);
            record.ttl = left <= time_of_day() - backup_.taken ? machine::ttl_ended : left;
        }
        return records;
    }

    // The records of a key come in the order of their revisions.
    Result<void> read(const KeyFilter& filter, const std::function<void(const machine::Record&)>& take) {
        const Result<void> done = read_parts(filter, take);
        return done ? done : Error{Code::invalid_argument, "--from: " + path_ + ": " + done.error().message};
    }

    Result<void> read_parts(const KeyFilter& filter,
                            const std::function<void(const machine::Record&)>& take) {
        file_->clear();
        file_->seekg(0);
        wire::BackupReader reader(*file_);
        const Result<wire::BackupHead> head = reader.head();
        if (!head) return head.error();
        const auto take_part = [&]<class Part>(const Part& part) -> Result<void> {
            if constexpr (wire::Of<Part, wire::ImageBase, wire::ImageChange>) {
                if (filter.matches(part.record.key)) take(part.record);
            } else if constexpr (wire::Of<Part, wire::ImageDeadline>) {
                if (filter.matches(part.key)) deadlines_[std::string(part.key)] = part.deadline;
            }
            return {};
        };
        for (Progress progress("MiB of the backup read", head->manifest.bytes >> 20);;
             progress.at(reader.plain_offset() >> 20)) {
            auto chunk = reader.next();
            if (!chunk) return chunk.error();
            if (!*chunk) return {};
            const Result<wire::SnapshotChunk> plain = decompressed(std::move(**chunk));
            if (!plain) return plain.error();
            if (auto taken = wire::for_each_image_part(plain->name.section, plain->bytes, take_part); !taken)
                return taken;
        }
    }

    const std::string path_;
    const std::unique_ptr<std::istream> file_;
    const machine::ClusterTime time_;
    const Backup backup_;
    std::map<std::string, machine::ClusterTime> deadlines_;
};

// A pipe cannot be read twice, so its bytes go into a file without a name.
Result<std::ifstream> rereadable(std::ifstream in) {
    if (in.tellg() != -1) return in;
    std::string name = std::filesystem::temp_directory_path() / "kvctl-backup-XXXXXX";
    const Descriptor created(mkstemp(name.data()));
    std::ofstream out(name, std::ios::binary);
    std::ifstream copy(name, std::ios::binary);
    std::error_code ignored;
    std::filesystem::remove(name, ignored);
    in.clear();
    if (!created || !(out << in.rdbuf()).flush())
        return Error{Code::io, "the pipe is empty, or cannot be copied into TMPDIR; give a file"};
    return copy;
}

}  // namespace

Result<std::unique_ptr<Past>> past_of_backup(const std::string& path) {
    Result<std::ifstream> opened = open_input(path);
    if (!opened) return opened.error();
    Result<std::ifstream> in = rereadable(std::move(*opened));
    const Result<wire::BackupHead> head = in ? wire::BackupReader(*in).head() : in.error();
    if (!head) return Error{head.error().code, path + ": " + head.error().message};
    return {std::make_unique<BackupPast>(path, std::make_unique<std::ifstream>(std::move(*in)), *head)};
}

// The backup stays in memory, so that no decrypted value reaches this host's disk.
Result<std::unique_ptr<Past>> past_of_copy(const std::string& url, const offsite::SourceFlags& flags) {
    Result<LoadedBackup> state = offsite::load_state(url, flags);
    if (!state) return state.error();
    const storage::ImageSource image = storage::image_source_of(state->machine);
    Result<wire::SnapshotManifest> manifest = storage::measure_image(state->head.manifest.meta, image);
    if (!manifest) return manifest.error();
    state->head.manifest = std::move(*manifest);
    std::string bytes;
    bytes.reserve(wire::info_of(state->head).bytes);
    const Result<void> written = storage::stream_backup(state->head, image, [&](std::string_view piece) {
        bytes += piece;
        return Result<void>{};
    });
    if (!written) return written.error();
    return {std::make_unique<BackupPast>(url, std::make_unique<std::istringstream>(std::move(bytes)),
                                         state->head)};
}

}  // namespace kvbus::kvctl
