#include "migration/follower.h"

#include <utility>

#include "migration/progress.h"

namespace kvbus::migration {
namespace {

constexpr Duration watch_silence_max = std::chrono::seconds{30};  // Applies while events are outstanding.
constexpr std::size_t gathered_bytes_max = 1 << 20;

pb::WatchRequest watch_of_all_keys(Revision first) {
    pb::WatchRequest request;
    pb::WatchCreate& create = *request.mutable_create_request();
    create.set_key(all_keys);
    create.set_range_end(all_keys);
    create.set_start_revision(static_cast<std::int64_t>(first.value));
    return request;
}

}  // namespace

Follower::Follower(Source source, Target& target, Revision first)
    : source_(std::move(source)),
      target_(&target),
      stream_(source_.open_stream("Watch/Watch", watch_of_all_keys(first))),
      complete_(first.value - 1) {}

Result<Follower> Follower::start(const Source& source, Target& target, Revision first) {
    Result<Source> own = source.connect_to(source.url(), watch_silence_max);
    if (!own) return own.error();
    return Follower(std::move(*own), target, first);
}

// Without the option `fragment`, etcd never splits a revision over replies.
Result<std::vector<pb::WatchReply>> Follower::receive(Instant deadline) {
    std::vector<pb::WatchReply> replies;
    for (std::size_t bytes = 0; bytes < gathered_bytes_max;) {
        pb::WatchReply reply;
        const Result<bool> has_more = source_.read(stream_, reply, replies.empty() ? deadline : at_once);
        if (!has_more && has_more.error().code == Code::timeout) break;
        if (!has_more) return has_more.error();
        if (reply.compact_revision() > 0)
            return Error{Code::compacted, "etcd has compacted revision " +
                                              std::to_string(reply.compact_revision()) +
                                              " before kvbus had it"};
        if (!*has_more || reply.canceled())
            return Error{Code::unavailable, "etcd has ended the watch: " + reply.cancel_reason()};
        bytes += reply.ByteSizeLong();
        if (!reply.events().empty()) replies.push_back(std::move(reply));
    }
    return replies;
}

Result<void> Follower::replay_some(Instant deadline) {
    const Result<std::vector<pb::WatchReply>> replies = receive(deadline);
    if (!replies) return replies.error();
    std::vector<machine::Record> events;
    for (const pb::WatchReply& reply : *replies) {
        for (const pb::Event& event : reply.events()) {
            const machine::Record& record = events.emplace_back(record_of(event.kv()));
            if (touched_) touched_->keys.emplace(record.key);
            if (touched_ && record.lease) touched_->leases.insert(record.lease);
        }
    }
    if (Result<void> replayed = target_->replay(events); !replayed) return replayed;
    if (!events.empty()) complete_ = events.back().mod_revision;
    return {};
}

Result<void> Follower::catch_up(Revision revision) {
    Progress progress("revisions replayed");
    while (complete_ < revision) {
        const Revision before = complete_;
        if (Result<void> replayed = replay_some(monotonic_now() + watch_silence_max); !replayed)
            return replayed;
        if (complete_ == before) return Error{Code::unavailable, "etcd's watch has stalled"};
        progress.at(complete_.value, revision.value);
    }
    return {};
}

Touched Follower::take_touched() {
    return std::exchange(touched_, Touched{}).value_or(Touched{});
}

}  // namespace kvbus::migration
