#include "storage/history/history_files.h"

#include <algorithm>
#include <cinttypes>
#include <cstdio>
#include <fstream>
#include <numeric>

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include "storage/data_dir.h"
#include "storage/durable_file.h"
#include "storage/errors.h"

namespace kvbus::storage {
namespace {

using std::chrono::milliseconds;

// The history shrinks by whole files, so a file has a small part of each bound.
constexpr int files_per_bound = 32;
// Freeing more at once would delay the log's syncs.
constexpr std::uint64_t history_file_bytes_max = 16 << 20;

constexpr std::string_view erasure_mark_name = "ERASED";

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

std::uint64_t HistoryBounds::file_bytes_max() const {
    return std::min(bytes_max / files_per_bound, history_file_bytes_max);
}

std::string HistoryFile::name() const {
    const std::string begin = fmt::format("{:020}-{}", first.value, first_time.count());
    return is_open ? begin + ".open" : fmt::format("{}-{}-{}.kvh", begin, end.value, last_time.count());
}

Result<HistoryFiles> HistoryFiles::open(const std::filesystem::path& dir) {
    if (const Result<void> made = make_data_dir(dir); !made) return made.error();
    HistoryFiles history(dir);
    std::error_code error;
    for (std::filesystem::directory_iterator entry(dir, error), end; entry != end; entry.increment(error)) {
        if (entry->path().extension() == unfinished_extension) unlink(entry->path().c_str());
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
    // Without a readable mark, all erasures are carried out again.
    std::ifstream(dir / erasure_mark_name) >> history.mark_.erasures >> history.mark_.floor.value;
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
    return rename(file, sealed);
}

Result<void> HistoryFiles::rename(HistoryFile& file, const HistoryFile& to) const {
    Result<void> moved = move_in(to, path_of(file));
    if (moved) file = to;
    return moved;
}

Result<void> HistoryFiles::move_in(const HistoryFile& file, const std::filesystem::path& written) const {
    if (std::rename(written.c_str(), path_of(file).c_str()) == 0) return {};
    return system_error(dir_, "rename " + written.native(), errno);
}

Result<void> HistoryFiles::append(const wire::HistoryBlock& block, std::string_view encoded,
                                  const HistoryBounds& bounds, milliseconds now) {
    const auto& times = block.preamble.times;
    const bool is_full = open_ && (files_.back().bytes >= bounds.file_bytes_max() ||
                                   now - files_.back().first_time >= bounds.age_max / files_per_bound ||
                                   files_.back().last_time > now + clock_tolerance);
    // Missing times are looked for only at the beginnings of files (exchange.h).
    const bool ends_revision = block.end.revision > block.first.revision;
    const bool loses_time =
        ends_timed_ && ends_revision && (times.empty() || times.front().first > block.first.revision);
    // A file has no gap. Without a gap, it ends only between two revisions.
    const bool follows_gap = open_ && open_end_ != block.first;
    const bool should_end = open_ && (is_full || loses_time) && block.first.offset == 0;
    if (follows_gap || should_end)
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
    if (ends_revision)
        ends_timed_ = !times.empty() && times.back().last.value + 1 >= block.end.revision.value;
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

Result<EarlyLoss> HistoryFiles::trim(const HistoryBounds& bounds, milliseconds now) {
    EarlyLoss early;
    for (std::uint64_t total = bytes(); total > 0;) {
        const HistoryFile oldest = files_.front();
        const bool is_within_bounds =
            oldest.bytes > 0 && total <= bounds.bytes_max &&
            now - *oldest_time(now) <= std::chrono::floor<milliseconds>(bounds.age_max);
        if (is_within_bounds && free_space_of(dir_).bytes >= bounds.disk_free_min) break;
        total -= oldest.bytes;
        if (Result<void> removed = files_.size() == 1 ? erase(end()) : remove(files_.begin()); !removed)
            return removed.error();
        if (oldest.bytes > 0) trimmed_end_ = oldest.end;
        if (is_within_bounds) early = {early.bytes + oldest.bytes, oldest.end};
    }
    return early;
}

std::optional<milliseconds> HistoryFiles::oldest_time(milliseconds now) const {
    const auto oldest = std::ranges::find_if(files_, [](const HistoryFile& file) { return file.bytes > 0; });
    if (oldest == files_.end()) return std::nullopt;
    if (oldest->last_time <= now + clock_tolerance) return oldest->last_time;
    const auto later = std::find_if(oldest + 1, files_.end(), [&](const HistoryFile& file) {
        return file.bytes > 0 && file.first_time <= now;
    });
    return later == files_.end() ? now : later->first_time;
}

const HistoryFile* HistoryFiles::file_with(Revision revision) const {
    const auto file = std::ranges::upper_bound(files_, revision, {}, &HistoryFile::end);
    return file != files_.end() && file->first <= revision ? &*file : nullptr;
}

// The other files make way first, so a crash leaves a gap and never an overlap.
Result<void> HistoryFiles::insert(const HistoryFile& file, const std::filesystem::path& written) {
    if (open_ && files_.back().end <= file.end)
        if (Result<void> closed = close(); !closed) return closed;
    for (std::size_t index = files_.size(); index-- > 0;) {
        HistoryFile& other = files_[index];
        if (other.first < file.first) {
            if (other.end <= file.first) break;
            return Error{Code::invalid_argument, "a copy begins within " + other.name()};
        }
        if (other.end > file.end && other.first >= file.end) continue;
        HistoryFile narrowed = other;
        narrowed.first = file.end;
        narrowed.first_time = std::min(file.last_time, other.last_time);
        const auto place = files_.begin() + static_cast<std::ptrdiff_t>(index);
        if (Result<void> yielded = other.end <= file.end ? remove(place) : rename(other, narrowed); !yielded)
            return yielded;
    }
    if (Result<void> synced = sync_directory(dir_); !synced) return synced;
    if (Result<void> moved = move_in(file, written); !moved) return moved;
    files_.insert(std::ranges::upper_bound(files_, file.first, {}, &HistoryFile::end), file);
    return {};
}

// The name is narrowed before the content, so it never promises changes that the file lacks.
Result<void> HistoryFiles::replace(Revision first, const HistoryFile& rest,
                                   const std::filesystem::path& written) {
    const auto file = std::ranges::find_if(
        files_, [&](const HistoryFile& each) { return each.first == first && each.bytes > 0; });
    if (file == files_.end()) return {};  // The file has exceeded a bound meanwhile.
    const Revision former_end = end();
    if (rest.first < rest.end) {
        Result<void> replaced = rename(*file, rest);
        if (replaced) replaced = sync_directory(dir_);
        if (replaced) replaced = move_in(rest, written);
        if (!replaced) return replaced;
    } else if (Result<void> removed = remove(file); !removed) {
        return removed;
    }
    return end() == former_end ? Result<void>{} : skip_to(former_end);
}

Result<void> HistoryFiles::set_mark(const ErasureMark& mark) {
    if (mark == mark_) return {};
    Result<void> stored = sync_directory(dir_);
    if (stored)
        stored = write_durable_file(dir_, erasure_mark_name,
                                    fmt::format("{} {}\n", mark.erasures, mark.floor.value));
    if (stored) mark_ = mark;
    return stored;
}

// The empty file comes last, since a full disk may have no space for it before.
Result<void> HistoryFiles::erase(Revision end) {
    open_.reset();
    while (!files_.empty())
        if (Result<void> removed = remove(files_.begin()); !removed) return removed;
    return skip_to(end);
}

Result<void> HistoryFiles::skip_to(Revision end) {
    Result<void> done = close();
    if (done) done = begin_file(end, {});
    return done ? close() : done;
}

Result<void> HistoryFiles::remove(const std::deque<HistoryFile>::iterator& file) {
    const std::filesystem::path path = path_of(*file);
    if (unlink(path.c_str()) != 0 && errno != ENOENT)
        return system_error(dir_, "remove " + path.native(), errno);
    files_.erase(file);
    return {};
}

std::uint64_t HistoryFiles::bytes() const {
    return std::transform_reduce(files_.begin(), files_.end(), std::uint64_t{0}, std::plus{},
                                 std::mem_fn(&HistoryFile::bytes));
}

}  // namespace kvbus::storage
