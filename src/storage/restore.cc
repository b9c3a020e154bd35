#include "storage/restore.h"

#include <algorithm>
#include <chrono>
#include <fstream>
#include <sstream>
#include <string>
#include <system_error>
#include <thread>
#include <utility>

#include <fmt/format.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/random.h"
#include "base/version.h"
#include "machine/skip_revisions.h"
#include "storage/data_dir.h"
#include "storage/durable_file.h"
#include "storage/errors.h"
#include "storage/read_ahead.h"
#include "storage/snapshot_files.h"
#include "wire/limits.h"
#include "wire/portable_manifest.h"
#include "wire/stored_chunk.h"

namespace kvbus::storage {
namespace {

namespace fs = std::filesystem;

constexpr const char* file_name = "RESTORE";

// Far from the end of what can be counted, as machine::ImageBuilder wants it.
constexpr std::uint64_t revision_max = std::uint64_t{1} << 62;

Result<void> bump(machine::ImageHeader& header, std::uint64_t by) {
    if (by > revision_max - std::min(revision_max, header.revision.value)) {
        return Error{Code::invalid_argument,
                     fmt::format("--bump-revision: revision {} and {} more is beyond what can be counted",
                                 header.revision.value, by)};
    }
    machine::skip_revisions(header, by);
    return {};
}

Result<void> make_empty_dir(const fs::path& dir) {
    if (auto made = make_data_dir(dir); !made.ok()) return made;
    const auto unused = is_unused(dir);
    if (!unused.ok()) return unused.error();
    if (*unused) return {};
    return Error{
        Code::invalid_argument,
        fmt::format("{} is not empty; a backup is restored into a new directory only: choose another, or "
                    "move what is there away",
                    dir.native())};
}

Result<void> copy_chunks(wire::BackupReader& reader, const wire::BackupHead& head,
                         const RestoreOptions& options) {
    SnapshotFiles files(options.dir);
    const std::uint64_t total = wire::backup_bytes(reader.encoded_head(), head.manifest);
    for (;;) {
        auto chunk = reader.next();
        if (!chunk.ok()) return chunk.error();
        if (!*chunk) break;
        if (auto stored = files.store(**chunk); !stored.ok()) return stored;
        options.progress(reader.plain_offset(), total);
    }
    return files.sync(head.manifest.meta.id);
}

// A second thread writes the chunks, while this one encodes the next ones.
Result<wire::SnapshotManifest> store_image(SnapshotFiles& files, const wire::SnapshotManifest& expected,
                                           const ImageSource& image, const RestoreOptions& options) {
    constexpr std::size_t chunks_ahead_max = 4;
    ReadAhead<std::optional<wire::SnapshotChunk>> chunks(chunks_ahead_max);
    Result<void> stored;
    std::jthread writing([&] {
        while (const std::optional<wire::SnapshotChunk> chunk = chunks.pop()) {
            stored = files.store(*chunk);
            if (!stored) return chunks.close();
        }
    });
    std::uint64_t bytes = 0;
    auto manifest = encode_image(expected.meta, image, [&](wire::SnapshotChunk chunk) {
        bytes += chunk.bytes.size();
        if (chunks.push(std::move(chunk))) options.progress(bytes, expected.bytes);
    });
    (void)chunks.push(std::nullopt);
    writing.join();
    if (manifest && !stored) return stored.error();
    return manifest;
}

// The new cluster's id derives from this record, and each member may have converted etcd's snapshot by
// itself.
std::string restore_record(wire::BackupHead head) {
    const bool is_converted = head.cluster.value == head.manifest.meta.id;
    if (is_converted) head = {.manifest = std::move(head.manifest), .cluster = head.cluster};
    return wire::encode_backup_head(head);
}

// What a restore that failed has written, so that the next one finds the directory empty.
void clean(const fs::path& dir, std::uint64_t snapshot) {
    std::error_code ignored;
    fs::remove(dir / wire::snapshot_file_name(snapshot), ignored);
    discard_durable_file(dir, file_name);
}

}  // namespace

Result<wire::BackupHead> restore(std::istream& backup, const RestoreOptions& options) {
    wire::BackupReader reader(backup);
    auto head = reader.head();
    if (!head.ok()) return head;
    if (auto bumped = bump(head->manifest.header, options.bump); !bumped.ok()) return bumped.error();
    if (auto made = make_empty_dir(options.dir); !made.ok()) return made.error();
    auto restored = copy_chunks(reader, *head, options);
    if (restored.ok()) restored = write_durable_file(options.dir, file_name, restore_record(*head));
    if (restored.ok()) return head;
    clean(options.dir, head->manifest.meta.id);
    return restored.error();
}

Result<wire::BackupHead> restore(machine::Machine& machine, ClusterId cluster,
                                 const RestoreOptions& options) {
    wire::BackupHead head{.cluster = cluster, .version = KVBUS_VERSION, .taken = time_of_day()};
    // As if one entry had made all of it.
    head.manifest.meta = {.last = {Term{1}, Index{1}}, .membership = {}, .id = random_seed() | 1};
    return restore(std::move(head), image_source_of(machine), options);
}

Result<wire::BackupHead> restore(wire::BackupHead head, const ImageSource& image,
                                 const RestoreOptions& options) {
    if (auto made = make_empty_dir(options.dir); !made.ok()) return made.error();
    SnapshotFiles files(options.dir);
    Result<void> stored;
    if (auto manifest = store_image(files, head.manifest, image, options)) {
        head.manifest = std::move(*manifest);
    } else {
        stored = manifest.error();
    }
    if (stored.ok()) stored = bump(head.manifest.header, options.bump);
    if (stored.ok()) stored = files.sync(head.manifest.meta.id);
    if (stored.ok()) stored = write_durable_file(options.dir, file_name, restore_record(head));
    if (stored.ok()) return head;
    clean(options.dir, head.manifest.meta.id);
    return stored.error();
}

bool is_restored(const fs::path& dir) {
    std::error_code error;
    return fs::exists(dir / file_name, error);
}

Result<std::optional<Restored>> find_restored(const fs::path& dir) {
    if (!is_restored(dir)) return std::optional<Restored>{};
    std::ifstream file(dir / file_name, std::ios::binary);
    std::ostringstream content;
    content << file.rdbuf();
    if (!file) return Error{Code::io, fmt::format("cannot read {}", (dir / file_name).native())};
    const std::string bytes = content.str();
    auto head = wire::decode_backup_head(bytes);
    if (!head.ok()) return not_restored(dir, head.error());
    if (auto known = wire::check_level(head->manifest); !known) return not_restored(dir, known.error());
    return std::optional(
        Restored{wire::from_portable(std::move(head->manifest)), wire::hash_of_backup(bytes), head->cluster});
}

Result<void> move_restored(const fs::path& from, const fs::path& to) {
    const auto restored = find_restored(from);
    if (!restored.ok()) return restored.error();
    if (!*restored) return {};
    if (auto made = make_data_dir(to); !made.ok()) return made;
    for (const std::string& name :
         {wire::snapshot_file_name((*restored)->manifest.meta.id), std::string(file_name)}) {
        if (std::rename((from / name).c_str(), (to / name).c_str()) != 0 && errno != ENOENT)
            return system_error(from, "move " + (from / name).native(), errno);
        if (auto synced = sync_directory(to); !synced.ok()) return synced;
    }
    return sync_directory(from);
}

void forget_restored(const fs::path& dir) {
    std::error_code error;
    fs::remove(dir / file_name, error);
    if (error) log_warn(fmt::format("cannot remove {}: {}", (dir / file_name).native(), error.message()));
}

}  // namespace kvbus::storage
