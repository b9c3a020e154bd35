#include "storage/history/eraser.h"

#include <algorithm>
#include <utility>

#include <fcntl.h>

#include "base/check.h"
#include "base/log.h"

namespace kvbus::storage {
namespace {

constexpr std::size_t erasure_step_bytes = 128 << 10;

}  // namespace

// A member that starts may be behind its files. It then records again, and the mark must fall with it.
void HistoryEraser::begin(machine::Erasures erasures) {
    filter_.erasures = std::move(erasures);
    target_.reset();
    source_.reset();
    unchecked_.clear();
    is_busy_ = filter_.erasures.count != files_.mark().erasures;
    if (filter_.erasures.count <= files_.mark().erasures) return;
    (void)files_.close();  // Even after an error, no further block goes into that file.
    for (const HistoryFile& file : files_.files())
        if (file.bytes > 0) unchecked_.push_back(file);
}

Result<void> HistoryEraser::step() {
    KV_CHECK(is_busy_, "there is nothing to erase");
    if (!unchecked_.empty()) return target_ ? continue_rewrite() : check_next_file();
    Result<void> marked = files_.set_mark({filter_.erasures.count, floor()});
    is_busy_ = !marked;
    return marked;
}

Revision HistoryEraser::floor() const {
    const Revision through = filter_.erasures.through_of_all_keys();
    return std::max(files_.mark().floor, through ? Revision{through.value + 1} : Revision{});
}

// Looks at every byte, since blocks beyond the file's revisions and a torn end may have values too.
bool HistoryEraser::is_clean(const HistoryFile& file, const File& source) const {
    const Result<std::uint64_t> size = source.size();
    bool is_clean = size && file.first >= floor();
    for (std::uint64_t offset = 0; is_clean && offset < *size;) {
        const Result<BlockHead> head = read_block_head(source, offset);
        const Result<std::string> index = head ? read_section(source, head->index) : head.error();
        const auto check = [&](const wire::IndexedEvent& event, std::uint64_t /*values_at*/) {
            is_clean = !filter_.erasures.erases(event.key, event.record.mod_revision);
            return is_clean;  // The first erased change ends the visit.
        };
        if (!index || !wire::visit_index(*index, check)) return false;
        offset = head->next_offset();
    }
    return is_clean;
}

Result<void> HistoryEraser::check_next_file() {
    HistoryFile wanted = unchecked_.front();
    Result<File> source = File::open(files_.path_of(wanted), O_RDONLY);
    if (source && is_clean(wanted, *source)) {
        unchecked_.pop_front();
        return {};
    }
    wanted.first = std::max(wanted.first, floor());
    if (!source || wanted.first >= wanted.end) return replace_file({});
    source_.emplace(std::move(*source));
    target_.emplace(files_.dir() / ("erasure" + std::string(unfinished_extension)), wanted, filter_,
                    compressor_);
    offset_ = 0;
    return {};
}

Result<void> HistoryEraser::continue_rewrite() {
    std::string bytes(erasure_step_bytes, '\0');
    const Result<std::size_t> read = source_->read(bytes, offset_);
    const Result<void> added = read ? target_->add({bytes.data(), *read}) : read.error();
    if (added && *read > 0 && !target_->is_complete()) {
        offset_ += *read;
        return {};
    }
    const Result<HistoryFile> rest = target_->finish();
    if (!rest || !target_->is_complete())
        log_warn("the history on disk has a gap: an erasure could not rewrite all of " +
                 source_->path().native() + ", and drops the rest. Another member may have those changes");
    return replace_file(rest ? *rest : HistoryFile{});
}

Result<void> HistoryEraser::replace_file(const HistoryFile& rest) {
    const Revision first = unchecked_.front().first;
    Result<void> replaced = files_.replace(first, rest, target_ ? target_->path() : std::filesystem::path());
    target_.reset();
    source_.reset();
    // A file that was only renamed still has the erased changes.
    if (const HistoryFile* left = replaced ? nullptr : files_.file_with(std::max(first, rest.first)))
        unchecked_.front() = *left;
    if (replaced) unchecked_.pop_front();
    return replaced;
}

std::optional<wire::HistoryBlock> HistoryEraser::without_erased(wire::HistoryBlock block) const {
    if (block.first.revision > filter_.erasures.newest()) return block;
    const machine::EventPosition first = std::max(block.first, machine::EventPosition{floor()});
    if (block.end <= first) return std::nullopt;
    Result<wire::HistoryBlock> rest =
        filtered(block.index(), block.values, filter_, floor(), machine::revision_max);
    KV_CHECK(rest.ok(), "the recorder has encoded this block");
    rest->first = first;
    rest->end = block.end;
    return std::move(*rest);
}

}  // namespace kvbus::storage
