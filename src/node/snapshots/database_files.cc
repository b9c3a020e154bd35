#include "node/snapshots/database_files.h"

#include <algorithm>
#include <utility>

#include "base/check.h"

namespace kvbus::node {
namespace {

constexpr std::size_t files_max = 4;
constexpr std::size_t database_piece_bytes = 512 << 10;
constexpr Duration file_idle_max = std::chrono::minutes{2};

}  // namespace

Result<void> DatabaseFiles::open(Instant now, std::uint64_t id, std::string tag) {
    if (!contains(id) && files_.size() >= files_max)
        return Error{Code::overloaded, "too many snapshots of this member are being saved; try again later"};
    files_.try_emplace(id, File{now + file_idle_max, std::move(tag)});
    deadline_ = at_once;
    return {};
}

Result<const wire::DatabasePiece*> DatabaseFiles::read(Instant now, std::uint64_t id, std::uint64_t offset) {
    const auto found = files_.find(id);
    if (found == files_.end())
        return Error{
            Code::invalid_argument,
            "the member has restarted or replaced its state during the snapshot, or the snapshot was "
            "not read for two minutes; save it again"};
    File& file = found->second;
    file.expires = now + file_idle_max;
    check_memory(file);
    if (file.state == FileState::failed)
        return Error{Code::too_large,
                     "so much was overwritten during the snapshot that the member has no memory to keep it; "
                     "raise --memory-budget, or use 'kvctl snapshot save', which reads from disk"};
    if (file.state == FileState::readable && offset == file.offset + file.piece.bytes.size()) {
        KV_CHECK(file.writer != nullptr, "only a failure takes the writer from a file");
        file.offset = offset;
        file.piece.bytes = file.writer->next(database_piece_bytes);
    }
    if (offset != file.offset) return Error{Code::invalid_argument, "offset: pieces are read in their order"};
    return &file.piece;
}

void DatabaseFiles::check_memory(File& file) {
    if (!file.writer || file.writer->view().is_readable()) return;
    file.writer.reset();
    file.state = FileState::failed;
}

bool DatabaseFiles::awaits_image() const {
    return std::ranges::any_of(files_,
                               [](const auto& each) { return each.second.state == FileState::waiting; });
}

bool DatabaseFiles::has_image() const {
    return std::ranges::any_of(files_, [](const auto& each) {
        return each.second.writer && !each.second.writer->view().is_complete();
    });
}

void DatabaseFiles::turn(Instant now, bool may_begin_image) {
    deadline_ = never;
    if (files_.empty()) return;
    std::erase_if(files_, [&](const auto& each) { return each.second.expires <= now; });
    machine::Machine& machine = replica_.machine;
    for (auto& [id, file] : files_) {
        deadline_ = std::min(deadline_, file.expires);
        check_memory(file);
        if (file.state == FileState::failed || file.state == FileState::readable) continue;
        if (file.state == FileState::waiting) {
            // An image would have to finish a sweep at once.
            if (!may_begin_image || has_image() || machine.unswept_through()) continue;
            file.writer = std::make_unique<bolt::DatabaseWriter>(
                machine, id, replica_.core.applied_membership().voters, file.tag);
            file.state = FileState::preparing;
        }
        deadline_ = at_once;
        if (!file.writer->prepare(config_.snapshots.parts_per_turn) || machine.damage()) continue;
        file.piece = {.revision = file.writer->view().header().revision, .file_bytes = file.writer->size()};
        file.state = FileState::readable;
    }
}

}  // namespace kvbus::node
