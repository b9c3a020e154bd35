#include "node/membership/founding_guard.h"

#include <algorithm>

#include "base/mutant.h"
#include "base/sometimes.h"
#include "node/membership/member_plan.h"

namespace kvbus::node {
namespace {

// Two logs with different foundings differ from the earlier of those entries on.
Index first_difference(const wire::Founding& one, const wire::Founding& other) {
    if (one.id == 0) return other.index;
    if (other.id == 0) return one.index;
    return std::min(one.index, other.index);
}

// A follower that lacks the founding sends only these, and must be heard so that it can catch up.
bool is_from_follower(const raft::Message& message) {
    return std::holds_alternative<raft::VoteReply>(message.body) ||
           std::holds_alternative<raft::AppendReply>(message.body) ||
           std::holds_alternative<raft::HeartbeatReply>(message.body) ||
           std::holds_alternative<raft::ReadRequest>(message.body);
}

}  // namespace

const wire::Founding& FoundingGuard::founding() const {
    const raft::Membership& membership = replica_.core.membership();
    if (membership.directory != directory_) {
        directory_ = membership.directory;
        founding_ = wire::founding_of(membership);
    }
    return founding_;
}

void FoundingGuard::turn(Instant now) {
    raft::Core& core = replica_.core;
    if (config_.founding_id == 0 || !replica_.leads() || founding().id != 0 || !core.may_reconfigure())
        return;
    (void)core.reconfigure(now, with_founding(core.membership(), {config_.founding_id, core.last() + 1}));
}

bool FoundingGuard::allows_proposals() const {
    return config_.founding_id == 0 || (founding().id != 0 && founding_.index <= replica_.core.commit());
}

std::optional<wire::LogIdentity> FoundingGuard::identity() const {
    if (config_.founding_id == 0) return std::nullopt;
    return wire::LogIdentity{founding(), replica_.core.commit()};
}

FoundingGuard::Verdict FoundingGuard::judge(const wire::PeerFrame& frame) const {
    if (mutated(Mutant::foundings_not_compared)) return Verdict::accept;
    const std::optional<wire::LogIdentity> own = identity();
    const std::optional<wire::LogIdentity>& other = frame.header.log;
    if (!own || !other || own->founding == other->founding) return Verdict::accept;

    const Index difference = first_difference(own->founding, other->founding);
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
