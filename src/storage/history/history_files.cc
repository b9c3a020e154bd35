#include "storage/history/history_files.h"

#include <algorithm>
#include <cinttypes>
#include <cstdio>
#include <numeric>

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include "storage/data_dir.h"
#include "storage/errors.h"

namespace kvbus::storage {
namespace {

using std::chrono::milliseconds;

// The history shrinks by whole files, so a file has a small part of each bound.
constexpr int files_per_bound = 32;
constexpr std::uint64_t history_file_bytes_max = 16
                                                 << 20;  // Freeing more at once would delay the log's syncs.

std::optional<HistoryFile> history_file_named(const std::string& name) {
    HistoryFile file;
    std::int64_t first_time = 0, last_time = 0;
    // NOLINTNEXTLINE(cert-err34-c): the comparison below finds every error.
    file.is_open = std::sscanf(name.c_str(), "%" SCNu64 "-%" SCNd64 "-%" SCNu64 "-%" SCNd64,
                               &file.first.value, &first_time, &file.end.value, &last_time) < 4;
    file.first_time = milliseconds{first_time};
    file.last_time = milliseconds{last_time};
    if (!file.first || file.name() != name) return std::nullopt;
    return file;
}

}  // namespace

std::string HistoryFile::name() const {
    const std::string begin = fmt::format("{:020}-{}", first.value, first_time.count());
    return is_open ? begin + ".open" : fmt::format("{}-{}-{}.kvh", begin, end.value, last_time.count());
}

Result<HistoryFiles> HistoryFiles::open(const std::filesystem::path& dir) {
    if (const Result<void> made = make_data_dir(dir); !made) return made.error();
    HistoryFiles history(dir);
    std::error_code error;
    for (std::filesystem::directory_iterator entry(dir, error), end; entry != end; entry.increment(error)) {
        std::optional<HistoryFile> file = history_file_named(entry->path().filename());
        if (!file) continue;
        file->bytes = entry->file_size(error);
        if (error) break;
        history.files_.push_back(*file);
    }
    if (error) return system_error(dir, "read the directory " + dir.native(), error.value());
    for (HistoryFile& file : history.files_) {
        if (const Result<void> recovered = file.is_open ? history.recover(file) : Result<void>{}; !recovered)
            return recovered.error();
    }
    std::ranges::sort(history.files_, {},
                      [](const HistoryFile& file) { return std::pair(file.first, file.end); });
    return history;
}

Result<void> HistoryFiles::recover(HistoryFile& file) const {
    const Result<File> opened = File::open(path_of(file), O_RDWR);
    if (!opened) return opened.error();
    file.end = file.first;
    file.last_time = file.first_time;
    for (Result<BlockHead> head = read_block_head(*opened, 0);
         head && read_compressed(*opened, head->index) && read_compressed(*opened, head->values);
         head = read_block_head(*opened, head->next_offset())) {
        file.end = std::max(file.end, head->end.revision);
        file.last_time = std::max(file.last_time, head->last_time);
    }
    const Result<void> synced = opened->sync();
    return synced ? seal(file) : synced;
}

// The file is synced, so its new name promises nothing that a power cut could take.
Result<void> HistoryFiles::seal(HistoryFile& file) const {
    HistoryFile sealed = file;
    sealed.is_open = false;
    if (std::rename(path_of(file).c_str(), path_of(sealed).c_str()) != 0)
        return system_error(dir_, "rename " + path_of(file).native(), errno);
    file = sealed;
    return {};
}

Result<void> HistoryFiles::append(const wire::HistoryBlock& block, std::string_view encoded,
                                  const HistoryBounds& bounds, milliseconds now) {
    const auto& times = block.preamble.times;
    const bool is_full = open_ && (files_.back().bytes >=
                                       std::min(bounds.bytes_max / files_per_bound, history_file_bytes_max) ||
                                   now - files_.back().first_time >= bounds.age_max / files_per_bound);
    if (open_ && (open_end_ != block.first || (is_full && block.first.offset == 0)))
        if (Result<void> closed = close(); !closed) return closed;
    if (!open_) {
        // A revision whose beginning is missing belongs to the gap.
        const Revision first{block.first.revision.value + (block.first.offset > 0 ? 1 : 0)};
        if (block.end <= machine::EventPosition{first}) return {};
        if (Result<void> begun = begin_file(first, times.empty() ? now : times.front().begin); !begun)
            return begun;
    }
    HistoryFile& file = files_.back();
    if (Result<void> written = open_->write(encoded, file.bytes); !written) return written;
    file.bytes += encoded.size();
    file.end = block.end.revision;
    file.last_time = std::max(file.last_time, times.empty() ? now : times.back().end);
    open_end_ = block.end;
    return {};
}

Result<void> HistoryFiles::begin_file(Revision first, milliseconds time) {
    const HistoryFile file{
        .first = first, .end = first, .first_time = time, .last_time = time, .is_open = true};
    Result<File> created = File::open(path_of(file), O_WRONLY | O_CREAT | O_TRUNC);
    if (!created) return created.error();
    open_.emplace(std::move(*created));
    open_end_ = {};
    files_.push_back(file);
    return sync_directory(dir_);
}

// After a failed sync the file keeps its open name, so the next start checks its blocks.
Result<void> HistoryFiles::sync() {
    Result<void> synced = open_ ? open_->sync() : Result<void>{};
    if (!synced) open_.reset();
    return synced;
}

Result<void> HistoryFiles::close() {
    Result<void> synced = sync();
    if (!open_) return synced;
    open_.reset();
    return seal(files_.back());
}

Result<void> HistoryFiles::trim(const HistoryBounds& bounds, milliseconds now) {
    for (std::uint64_t total = bytes(); total > 0;) {
        const HistoryFile& oldest = files_.front();
        if (oldest.bytes > 0 && total <= bounds.bytes_max && now - oldest.last_time <= bounds.age_max &&
            free_space_of(dir_).bytes >= bounds.disk_free_min)
            break;
        total -= oldest.bytes;
        if (Result<void> removed = files_.size() == 1 ? erase(end()) : remove_oldest(); !removed)
            return removed;
    }
    return {};
}

// The empty file comes last, since a full disk may have no space for it before.
Result<void> HistoryFiles::erase(Revision end) {
    open_.reset();
    while (!files_.empty())
        if (Result<void> removed = remove_oldest(); !removed) return removed;
    const Result<void> begun = begin_file(end, {});
    return begun ? close() : begun;
}

Result<void> HistoryFiles::remove_oldest() {
    const std::filesystem::path path = path_of(files_.front());
    if (unlink(path.c_str()) != 0 && errno != ENOENT)
        return system_error(dir_, "remove " + path.native(), errno);
    files_.pop_front();
    return {};
}

std::uint64_t HistoryFiles::bytes() const {
    return std::transform_reduce(files_.begin(), files_.end(), std::uint64_t{0}, std::plus{},
                                 std::mem_fn(&HistoryFile::bytes));
}

}  // namespace kvbus::storage
