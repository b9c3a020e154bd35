#include "node/offsite/log_reader.h"

#include <algorithm>
#include <string>

#include "wire/archive.h"
#include "wire/founding.h"

namespace kvbus::node {
namespace {

constexpr std::size_t log_readers_max = 16;

struct EpochSpan {
    std::uint64_t id = 0;
    Index last;
};

// Returns the epoch of an applied entry, and the epoch's last applied entry.
EpochSpan epoch_at(const std::vector<wire::Epoch>& epochs, Index index, Index applied) {
    EpochSpan span{.last = applied};
    for (const wire::Epoch& epoch : epochs) {
        const Index preceding = epoch.preceding.index ? epoch.preceding.index : Index{epoch.index.value - 1};
        // The founding also stands for the entries before it.
        if (index <= preceding && span.id != 0) return {span.id, preceding};
        span.id = epoch.id;
    }
    return span;
}

}  // namespace

void LogReader::serve(Instant now, const Requester& requester, const wire::LogRequest& request) {
    const Waiting reader{requester, request.after};
    const Index first = request.after.index + 1, applied = replica_.applied.index;
    if (!request.after.index || request.after.index >= applied) return answer(now, reader, {});
    std::vector<raft::Entry> entries = replica_.core.entries_in_memory(first, wire::archive_batch_bytes);
    if (!entries.empty()) return answer(now, reader, std::move(entries));
    if (waiting_.size() == log_readers_max)
        return answers_.overloaded(requester, "too many read the log of this member; try again later");
    waiting_.push_back(reader);
    disk_.fetch({.follower = {}, .first = first, .last = applied, .bytes_max = wire::archive_batch_bytes});
}

void LogReader::fetched(Instant now, const raft::LogFetch& fetch, const std::vector<raft::Entry>& entries) {
    std::erase_if(waiting_, [&](const Waiting& reader) {
        if (reader.after.index + 1 != fetch.first) return false;
        if (entries.empty()) {
            answers_.error(reader.requester, Code::compacted,
                           "the log no longer has entry " + std::to_string(fetch.first.value));
        } else {
            answer(now, reader, entries);
        }
        return true;
    });
}

void LogReader::answer(Instant now, const Waiting& reader, std::vector<raft::Entry> entries) {
    const std::vector<wire::Epoch> epochs = wire::epochs_of(replica_.core.applied_membership());
    const Index applied = replica_.applied.index, after = reader.after.index;
    if (epochs.empty())
        return answers_.error(reader.requester, Code::unavailable, "the cluster is being founded");
    if (after && (after > applied || epoch_at(epochs, after, applied).id != reader.after.epoch))
        return answers_.error(
            reader.requester, Code::compacted,
            "entry " + std::to_string(after.value) +
                " of the copy is not in the cluster's history, as after a start from old disks");

    const EpochSpan epoch = epoch_at(epochs, after + 1, applied);
    std::erase_if(entries, [&](const raft::Entry& entry) { return entry.id.index > epoch.last; });
    const bool is_complete = after + entries.size() == applied;
    // The log's last no-ops may belong to an epoch that is still to come.
    while (is_complete && !entries.empty() && entries.back().type == raft::EntryType::no_op)
        entries.pop_back();
    std::size_t bytes = 0;
    for (const raft::Entry& entry : entries)
        bytes += entry.data.size();
    using std::chrono::floor, std::chrono::milliseconds;
    answers_.large_reply(reader.requester, bytes, wire::append_log_reply,
                         wire::LogPiece{.founding = epochs.front().id,
                                        .epoch = epoch.id,
                                        .is_complete = is_complete,
                                        .state_hash = replica_.machine.state_hash(),
                                        .cluster_time = floor<milliseconds>(replica_.machine.time()),
                                        .idle = floor<milliseconds>(now - last_change_),
                                        .entries = std::move(entries)});
}

}  // namespace kvbus::node
