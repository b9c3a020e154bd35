#include "node/membership/founding_guard.h"

#include <algorithm>

#include "base/mutant.h"
#include "base/sometimes.h"
#include "node/membership/member_plan.h"

namespace kvbus::node {
namespace {

// The first index at which the logs are known to differ, because only one of them has an epoch there.
std::optional<Index> first_difference(std::span<const wire::Epoch> own, const wire::LogIdentity& other) {
    if (own.empty()) return other.founding.id == 0 ? std::nullopt : std::optional(other.founding.index);
    if (other.founding.id == 0) return own.front().index;
    if (other.founding != own.front()) return std::min(own.front().index, other.founding.index);
    if (other.newest.id == 0 || other.newest == own.back()) return std::nullopt;

    const bool may_be_forgotten = own.size() == wire::epochs_max && other.newest.index < own[1].index;
    if (may_be_forgotten) return own[1].index;
    const auto shared = std::ranges::find(own, other.newest);
    return shared == own.end() ? other.newest.index : std::next(shared)->index;
}

// A follower that lacks an epoch sends only these, and must be heard so that it can catch up.
bool is_from_follower(const raft::Message& message) {
    return std::holds_alternative<raft::VoteReply>(message.body) ||
           std::holds_alternative<raft::AppendReply>(message.body) ||
           std::holds_alternative<raft::HeartbeatReply>(message.body) ||
           std::holds_alternative<raft::ReadRequest>(message.body);
}

}  // namespace

const std::vector<wire::Epoch>& FoundingGuard::epochs() const {
    const raft::Membership& membership = replica_.core.membership();
    if (membership.directory != directory_) {
        directory_ = membership.directory;
        epochs_ = wire::epochs_of(membership);
    }
    return epochs_;
}

void FoundingGuard::turn(Instant now) {
    raft::Core& core = replica_.core;
    if (allows_proposals() || !replica_.leads()) return;
    const auto own = std::ranges::find(epochs(), config_.founding_id, &wire::Epoch::id);
    if (own != epochs_.end()) {
        is_current_ = own->index <= core.commit();
    } else if (core.may_reconfigure()) {
        (void)core.reconfigure(now, with_epoch(core.membership(), {config_.founding_id, core.last() + 1}));
    }
}

bool FoundingGuard::allows_proposals() const {
    return config_.founding_id == 0 || is_current_;
}

std::optional<wire::LogIdentity> FoundingGuard::identity() const {
    if (config_.founding_id == 0) return std::nullopt;
    if (epochs().empty()) return wire::LogIdentity{.commit = replica_.core.commit()};
    return wire::LogIdentity{epochs_.front(), replica_.core.commit(), epochs_.back(), is_current_};
}

FoundingGuard::Verdict FoundingGuard::judge(const wire::PeerFrame& frame) {
    if (mutated(Mutant::foundings_not_compared)) return Verdict::accept;
    const std::optional<wire::LogIdentity> own = identity();
    const std::optional<wire::LogIdentity>& other = frame.header.log;
    if (!own || !other) return Verdict::accept;
    const std::optional<Index> known_difference = first_difference(epochs_, *other);
    if (!known_difference) {
        // A node that has caught up with a running cluster is no old copy, so a failover needs no new epoch.
        is_current_ = is_current_ || (other->is_current && replica_.core.last() >= other->commit);
        return Verdict::accept;
    }

    const Index difference = *known_difference;
    bool is_proven = own->commit >= difference && other->commit >= difference;
    if (mutated(Mutant::uncommitted_founding_counts))
        is_proven = own->founding.id != 0 && other->founding.id != 0;
    if (is_proven) {
        sometimes(Sometimes::frame_of_another_founding);
        return Verdict::foreign;
    }
    const auto* message = std::get_if<raft::Message>(&frame.body);
    if (message == nullptr || is_from_follower(*message)) return Verdict::accept;
    return own->commit >= difference || matches_entry_from(difference, *message) ? Verdict::drop
                                                                                 : Verdict::accept;
}

// Raft would keep such an entry, although the logs are known to differ there.
bool FoundingGuard::matches_entry_from(Index first, const raft::Message& message) const {
    const auto matches = [&](raft::EntryId id) {
        return id.index >= first && replica_.core.has_in_memory(id);
    };
    if (const auto* append = std::get_if<raft::Append>(&message.body))
        return matches(append->previous) || std::ranges::any_of(append->entries, matches, &raft::Entry::id);
    const auto* install = std::get_if<raft::InstallSnapshot>(&message.body);
    return install != nullptr && matches(install->snapshot.last);
}

}  // namespace kvbus::node
