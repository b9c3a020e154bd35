#include "storage/archive/replay.h"

#include <algorithm>
#include <fstream>
#include <iterator>

#include <fmt/format.h>

#include "compression/zstd.h"
#include "node/apply.h"
#include "storage/archive/segments.h"
#include "wire/batch.h"

namespace kvbus::storage {
namespace {

class Replay {
  public:
    Replay(machine::Machine& machine, const ReplayOptions& options)
        : machine_(machine), options_(options), result_{options.from} {}

    Result<Replayed> run(const std::vector<ArchiveSegment>& segments) {
        Result<void> read;
        for (auto segment = segments.begin(); segment != segments.end() && !is_over(); ++segment) {
            if (segment + 1 != segments.end() && segment[1].name.first <= next_) continue;
            // Damage does not matter where a later segment has the same entries, as after a power cut.
            if (segment->name.first > next_) return ends_at(read ? gap_before(*segment) : read.error());
            read = replay(*segment);
        }
        if (!read) return ends_at(read.error());
        return result_;
    }

    // Whether `segment` begins after the last entry that was read, and before ReplayOptions::until.
    [[nodiscard]] bool is_followed_by(const ArchiveSegment& segment) const {
        std::ifstream in(segment.path, std::ios::binary);
        const auto first = wire::SegmentReader(in, segment.name, decompress).next();
        return first && *first && (*first)->written > last_seen_ &&
               (*first)->written <= options_.until.value_or((*first)->written);
    }

  private:
    [[nodiscard]] bool is_over() const {
        return has_looked_ahead_ || (options_.through && next_ > options_.through);
    }

    [[nodiscard]] Result<Replayed> ends_at(const Error& error) const {
        return result_.is_at_end ? Result<Replayed>(error) : result_;
    }

    [[nodiscard]] Error gap_before(const ArchiveSegment& segment) const {
        return {Code::compacted,
                fmt::format("the archive {} lacks the entries from {} to {}", options_.dir.native(),
                            next_.value, segment.name.first.value - 1)};
    }

    Result<void> replay(const ArchiveSegment& segment) {
        std::ifstream in(segment.path, std::ios::binary);
        wire::SegmentReader reader(in, segment.name, decompress);
        while (!is_over()) {
            const auto next = reader.next();
            if (!next) return Error{next.error().code, segment.path.native() + ": " + next.error().message};
            if (!*next) break;
            last_seen_ = (*next)->written;
            if ((*next)->entry.id.index < next_) continue;
            if (auto taken = take(**next); !taken) return taken;
            next_ = next_ + 1;
        }
        return {};
    }

    Result<void> take(const wire::ArchivedEntry& archived) {
        if (options_.until && archived.written > *options_.until) result_.is_at_end = false;
        if (!result_.is_at_end) {
            look_ahead(archived.entry, *options_.until);
            return {};
        }
        if (Result<void> applied = replay_entry(machine_, archived); !applied) {
            if (applied.error().code != Code::wrong_cluster) return applied;
            return Error{Code::wrong_cluster, fmt::format("entry {} of the archive {} gives another state "
                                                          "than the member had: backup and archive are "
                                                          "not of the same past",
                                                          next_.value, options_.dir.native())};
        }
        result_.last = archived.entry.id;
        result_.written = archived.written;
        if (archived.entry.type == raft::EntryType::commands) time_written_ = archived.written;
        options_.progress(next_ - options_.from.index);
        return {};
    }

    void look_ahead(const raft::Entry& entry, std::chrono::milliseconds until) {
        constexpr std::chrono::seconds slack{1};
        if (entry.type != raft::EntryType::commands) return;
        has_looked_ahead_ = true;
        const machine::ClusterTime later = wire::BatchReader(entry.data.view()).time() - machine_.time();
        result_.may_lack_entries = time_written_.count() != 0 && time_written_ + later + slack < until;
    }

    machine::Machine& machine_;
    const ReplayOptions& options_;
    Replayed result_;
    Index next_ = options_.from.index + 1;
    std::chrono::milliseconds time_written_{};  // The entry that last set cluster time was written then.
    std::chrono::milliseconds last_seen_{};
    bool has_looked_ahead_ = false;
};

}  // namespace

Result<void> replay_entry(machine::Machine& machine, const wire::ArchivedEntry& archived,
                          Revision last_revision) {
    if (auto applied = node::apply_entry(machine, archived.entry, {}, last_revision); !applied)
        return applied;
    const bool may_be_partial = last_revision && machine.revision() >= last_revision;
    if (archived.state_hash != 0 && !may_be_partial && machine.state_hash() != archived.state_hash)
        return Error{Code::wrong_cluster, fmt::format("entry {} gives another state than the member had",
                                                      archived.entry.id.index.value)};
    machine.sweep();
    return {};
}

Result<Replayed> replay_archive(machine::Machine& machine, const ReplayOptions& options) {
    auto segments = list_archive(options.dir);
    if (!segments) return segments.error();
    const auto is_other = [&](const ArchiveSegment& segment) {
        return segment.name.cluster != options.cluster;
    };
    std::vector<ArchiveSegment> others;
    std::ranges::copy_if(*segments, std::back_inserter(others), is_other);
    std::erase_if(*segments, is_other);
    if (segments->empty())
        return Error{Code::name_not_found, fmt::format("{} has no archive of cluster {:x}",
                                                       options.dir.native(), options.cluster.value)};
    Replay replay(machine, options);
    auto replayed = replay.run(*segments);
    if (!replayed || !replayed->is_at_end || options.through) return replayed;
    const auto later = std::ranges::find_if(
        others, [&](const ArchiveSegment& other) { return replay.is_followed_by(other); });
    if (later == others.end()) return replayed;
    return Error{
        Code::wrong_cluster,
        fmt::format("by then the member was of cluster {:x}, as after a restore, and the backup is of {:x}",
                    later->name.cluster.value, options.cluster.value)};
}

}  // namespace kvbus::storage
