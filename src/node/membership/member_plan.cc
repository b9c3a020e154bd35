#include "node/membership/member_plan.h"

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>

#include "base/check.h"
#include "raft/membership.h"
#include "wire/addresses/peer_address.h"
#include "wire/announced_member.h"
#include "wire/limits.h"

namespace kvbus::node {
namespace {

namespace limits = wire::limits;
using wire::MemberRecord;

void insert(std::vector<NodeId>& nodes, NodeId node) {
    nodes.insert(std::ranges::lower_bound(nodes, node), node);
}

Result<void> check_new_member(const raft::Membership& membership, const MemberChange& change,
                              const StandingOf& standing_of, const wire::MemberRules& rules) {
    if (change.stays_learner && rules.learners_max != 0 && membership.learners.size() >= rules.learners_max)
        return Error{Code::too_large, "max-learners allows no further learner beside the present " +
                                          std::to_string(membership.learners.size()) +
                                          "; promote or remove one first, or raise that setting"};
    const std::size_t voters = membership.voters.size();
    const auto heard = static_cast<std::size_t>(
        std::ranges::count_if(membership.voters, [&](NodeId voter) { return standing_of(voter).is_heard; }));
    if (!rules.needs_spare_vote || change.is_forced || voters == 1 || heard > (voters + 1) / 2) return {};
    return Error{Code::quorum_at_risk,
                 "only " + std::to_string(heard) + " of the " + std::to_string(voters) +
                     " voting members can be heard, which is no majority with one more. Start the missing "
                     "ones first, or remove those that are gone; --force adds the member all the same"};
}

// A membership whose parts can be changed one by one.
class Draft {
  public:
    Draft(const raft::Membership& membership, const StandingOf& standing_of)
        : membership_(membership), standing_of_(standing_of) {
        auto directory = wire::decode_directory(membership.directory.view());
        KV_CHECK(directory.ok(), "the directory was checked before it came into the log");
        directory_ = std::move(*directory);
    }

    Result<void> make(const MemberChange& change) {
        switch (change.kind) {
            case MemberChangeKind::add:
            case MemberChangeKind::add_witness:
                return add(change);
            case MemberChangeKind::remove:
                return was_removed(membership_, change.member) ? Result<void>{} : remove(change.member);
            case MemberChangeKind::promote:
                return promote(change.member);
            case MemberChangeKind::update:
                return update(change);
            case MemberChangeKind::replace:
                return replace(change);
            case MemberChangeKind::lead:
                break;
        }
        return Error{Code::internal, "a change of leader is no change of members"};
    }

    // Joint consensus needs a quorum of the new voters, so enough of them must be reachable.
    [[nodiscard]] Result<void> check_quorum() const {
        const auto& voters = membership_.voters;
        if (voters.empty()) return Error{Code::invalid_argument, "the last voting member cannot be removed"};
        if (voting_witnesses() > 1)
            return Error{
                Code::invalid_argument,
                "the cluster has a witness already; 'kvctl member replace' exchanges it for another"};
        if (voting_witnesses() == voters.size())
            return Error{Code::invalid_argument,
                         "a witness has no data, and cannot be the only voting member"};
        std::size_t heard = 0, new_ones = 0;
        for (const NodeId voter : voters) {
            const Standing standing = standing_of_(voter);
            heard += standing.is_heard ? 1 : 0;
            new_ones += standing.is_heard && standing.has_nothing ? 1 : 0;
        }
        const std::size_t needed = voters.size() / 2 + 1;
        if (heard >= needed + new_ones) return {};
        if (heard >= needed) {
            return Error{
                Code::unavailable,
                "of the voting members that there would be, too many have got nothing from the leader "
                "yet; try again when they have"};
        }
        return Error{Code::quorum_at_risk,
                     "of the " + std::to_string(voters.size()) +
                         " voting members that there would be, only " + std::to_string(heard) +
                         " can be heard now, and " + std::to_string(needed) +
                         " are needed: nothing could be written. Start the missing ones first, or remove "
                         "those that are gone; --force does it all the same"};
    }

    [[nodiscard]] std::size_t learner_count() const { return membership_.learners.size(); }

    // Returns whether a learner was promoted.
    [[nodiscard]] bool promote_ready() {
        const std::size_t voters = membership_.voters.size();
        for (const MemberRecord& record : directory_) {
            if (is_witness(record.id) && voting_witnesses() > 0) continue;
            if (is_learner(record.id) && !record.stays_learner && standing_of_(record.id).has_caught_up)
                give_vote(record.id);
        }
        return membership_.voters.size() > voters;
    }

    void add(const wire::Epoch& epoch, std::size_t epochs_max) {
        while (std::cmp_greater_equal(std::ranges::count_if(directory_, wire::is_epoch), epochs_max)) {
            const auto founding = std::ranges::find_if(directory_, wire::is_epoch);
            directory_.erase(std::find_if(founding + 1, directory_.end(), wire::is_epoch));
        }
        directory_.push_back(wire::record_of(epoch));
    }

    // The directory keeps the most recently removed members, so that they can be notified.
    [[nodiscard]] raft::Membership take() {
        const auto is_removed = [&](const MemberRecord& record) {
            return !raft::is_member(membership_, record.id) && !wire::is_epoch(record);
        };
        // Older releases read no more removed members and epochs together.
        auto surplus = std::ranges::count_if(directory_, is_removed) -
                       static_cast<std::ptrdiff_t>(limits::removed_members_max - wire::epochs_max);
        std::erase_if(directory_,
                      [&](const MemberRecord& record) { return is_removed(record) && surplus-- > 0; });
        membership_.directory = wire::encode_directory(directory_);
        return std::move(membership_);
    }

  private:
    [[nodiscard]] bool is_learner(NodeId node) const {
        return std::ranges::binary_search(membership_.learners, node);
    }
    [[nodiscard]] bool is_voter(NodeId node) const { return raft::is_voter(membership_, node); }
    [[nodiscard]] bool is_witness(NodeId node) const { return raft::is_witness(membership_, node); }
    [[nodiscard]] std::size_t voting_witnesses() const {
        return static_cast<std::size_t>(
            std::ranges::count_if(membership_.voters, [&](NodeId voter) { return is_witness(voter); }));
    }

    // Returns "member n4 (1f3a)", as kvctl lists it.
    [[nodiscard]] std::string describe(NodeId node) const {
        char id[17];
        std::snprintf(id, sizeof id, "%llx", static_cast<unsigned long long>(node.value));
        const auto record = std::ranges::find(directory_, node, &MemberRecord::id);
        const std::string name = record == directory_.end() ? "" : record->name + " ";
        return "member " + name + "(" + id + ")";
    }
    [[nodiscard]] Error not_found(NodeId node) const {
        const std::string why = was_removed(membership_, node) ? " was removed" : " is not in the cluster";
        return {Code::member_not_found, describe(node) + why + "; 'kvctl member list' shows who is"};
    }
    // Finds a learner with this name and address, which was announced or lost its disk. Voters never match.
    [[nodiscard]] MemberRecord* predecessor_of(const MemberChange& change) {
        const auto found = std::ranges::find_if(directory_, [&](const MemberRecord& record) {
            return record.id != change.member && is_learner(record.id) && record.name == change.name &&
                   record.peer_url == change.peer_url;
        });
        return found == directory_.end() ? nullptr : &*found;
    }
    // Finds another member that has the name or the address.
    [[nodiscard]] const MemberRecord* other_with(const MemberChange& change) const {
        const auto found = std::ranges::find_if(directory_, [&](const MemberRecord& record) {
            return record.id != change.member && raft::is_member(membership_, record.id) &&
                   (record.name == change.name || wire::share_endpoint(record.peer_url, change.peer_url));
        });
        return found == directory_.end() ? nullptr : &*found;
    }
    [[nodiscard]] Error taken(const MemberRecord& by, const MemberChange& change) const {
        const bool by_name = by.name == change.name;
        return {Code::member_exists,
                (by_name ? "the name " + change.name : "the address " + change.peer_url) + " is that of " +
                    describe(by.id) + "; choose another, or remove that one first"};
    }

    // Only a member that was announced, and has not started yet, may turn out to be a witness.
    Result<void> add(const MemberChange& change) {
        const bool wants_witness = change.kind == MemberChangeKind::add_witness;
        const MemberRecord* predecessor = predecessor_of(change);
        const NodeId place = predecessor != nullptr ? predecessor->id : change.member;
        if (is_witness(place) && !wants_witness)
            return Error{
                Code::member_exists,
                describe(place) + " is a witness; start it with the setting witness, or remove it first"};
        const auto record = std::ranges::find(directory_, change.member, &MemberRecord::id);
        const bool is_announced =
            record != directory_.end() && record->name == wire::announced_name(change.member);
        if (wants_witness && raft::is_member(membership_, change.member) && !is_witness(change.member) &&
            !is_announced)
            return Error{
                Code::member_exists,
                describe(change.member) + " holds data, and cannot become a witness; remove it first"};
        Result<void> added = add_learner(change);
        if (added && wants_witness && !is_witness(change.member))
            insert(membership_.witnesses, change.member);
        return added;
    }

    Result<void> add_learner(const MemberChange& change) {
        if (was_removed(membership_, change.member)) return not_found(change.member);
        if (MemberRecord* predecessor = predecessor_of(change)) {
            std::erase(membership_.learners, predecessor->id);
            std::erase(membership_.witnesses, predecessor->id);
            insert(membership_.learners, change.member);
            predecessor->stays_learner = predecessor->stays_learner || change.stays_learner;
            predecessor->id = change.member;
            return {};
        }
        if (const auto* other = other_with(change)) return taken(*other, change);
        // An announcement that comes again must not take the name from the node that has joined.
        if (raft::is_member(membership_, change.member))
            return change.name == wire::announced_name(change.member) ? Result<void>{}
                                                                      : update_record(change);
        if (raft::members_of(membership_).size() >= limits::members_max)
            return Error{Code::too_large, "the cluster has " + std::to_string(limits::members_max) +
                                              " members, and takes no more"};
        insert(membership_.learners, change.member);
        directory_.push_back({change.member, change.name, change.peer_url, change.stays_learner});
        return {};
    }

    Result<void> update_record(const MemberChange& change) {
        const auto record = std::ranges::find(directory_, change.member, &MemberRecord::id);
        if (record == directory_.end()) return {};
        if (!change.name.empty()) record->name = change.name;
        record->peer_url = change.peer_url;
        if (change.stays_learner && is_learner(change.member)) record->stays_learner = true;
        return {};
    }

    Result<void> remove(NodeId node) {
        if (!raft::is_member(membership_, node)) return not_found(node);
        std::erase(membership_.voters, node);
        std::erase(membership_.learners, node);
        std::erase(membership_.witnesses, node);
        return {};
    }

    void give_vote(NodeId learner) {
        std::erase(membership_.learners, learner);
        insert(membership_.voters, learner);
    }

    Result<void> promote(NodeId node) {
        if (is_voter(node)) return {};
        if (!is_learner(node)) return not_found(node);
        if (!standing_of_(node).has_caught_up) {
            return Error{Code::not_caught_up,
                         describe(node) +
                             " has not got everything yet, or cannot be heard; see that it runs, "
                             "and try again"};
        }
        give_vote(node);
        return {};
    }

    Result<void> update(const MemberChange& change) {
        if (!raft::is_member(membership_, change.member)) return not_found(change.member);
        if (const auto* other = other_with(change)) return taken(*other, change);
        return update_record(change);
    }

    Result<void> replace(const MemberChange& change) {
        if (was_removed(membership_, change.member) && !is_voter(change.successor)) {
            return Error{Code::member_not_found, describe(change.member) +
                                                     " was removed already, and may have been replaced by "
                                                     "another; 'kvctl member promote' gives " +
                                                     describe(change.successor) + " a vote all the same"};
        }
        if (auto promoted = promote(change.successor); !promoted.ok()) return promoted;
        return was_removed(membership_, change.member) ? Result<void>{} : remove(change.member);
    }

    raft::Membership membership_;
    std::vector<MemberRecord> directory_;
    const StandingOf& standing_of_;
};

}  // namespace

Result<std::optional<raft::Membership>> plan(const raft::Membership& membership, const MemberChange& change,
                                             const StandingOf& standing_of, const wire::MemberRules& rules) {
    Draft draft(membership, standing_of);
    if (auto made = draft.make(change); !made.ok()) return made.error();
    if (draft.learner_count() > membership.learners.size())
        if (auto allowed = check_new_member(membership, change, standing_of, rules); !allowed.ok())
            return allowed.error();
    if (auto checked = draft.check_quorum(); !checked.ok()) {
        if (!change.is_forced || checked.error().code != Code::quorum_at_risk) return checked.error();
    }
    raft::Membership wanted = draft.take();
    if (wanted == membership) return std::optional<raft::Membership>{};
    return std::optional{std::move(wanted)};
}

std::optional<raft::Membership> with_ready_learners(const raft::Membership& membership,
                                                    const StandingOf& standing_of) {
    // A leader asks in each iteration, and most learners are not ready for most of the time.
    const auto is_ready = [&](NodeId learner) { return standing_of(learner).has_caught_up; };
    if (std::ranges::none_of(membership.learners, is_ready)) return std::nullopt;
    Draft draft(membership, standing_of);
    if (!draft.promote_ready() || !draft.check_quorum().ok()) return std::nullopt;
    return draft.take();
}

std::optional<raft::Membership> with_new_addresses(const raft::Membership& membership,
                                                   const std::vector<Member>& moved) {
    auto directory = wire::decode_directory(membership.directory.view());
    KV_CHECK(directory.ok(), "the directory was checked before it came into the log");
    std::vector<std::string_view> urls;
    for (MemberRecord& record : *directory) {
        const auto found = std::ranges::find(moved, record.id, &Member::id);
        if (found != moved.end()) record.peer_url = found->peer_url;
        if (raft::is_member(membership, record.id)) urls.emplace_back(record.peer_url);
    }
    std::ranges::sort(urls);
    if (std::ranges::adjacent_find(urls) != urls.end()) return std::nullopt;
    raft::Membership wanted = membership;
    wanted.directory = wire::encode_directory(*directory);
    return wanted;
}

raft::Membership with_epoch(const raft::Membership& membership, const wire::Epoch& epoch,
                            std::size_t epochs_max) {
    const StandingOf not_needed;
    Draft draft(membership, not_needed);
    draft.add(epoch, epochs_max);
    return draft.take();
}

raft::Membership with_few_epochs(raft::Membership membership) {
    auto directory = wire::decode_directory(membership.directory.view());
    KV_CHECK(directory.ok(), "the directory was checked before it came into the log");
    const auto count = static_cast<std::size_t>(std::ranges::count_if(*directory, wire::is_epoch));
    std::vector<MemberRecord> kept;
    std::size_t position = 0;
    for (MemberRecord& record : *directory) {
        if (wire::is_epoch(record) && ++position > 1 && position + wire::epochs_max <= count + 1) continue;
        kept.push_back(std::move(record));
    }
    membership.directory = wire::encode_directory(kept);
    return membership;
}

bool was_removed(const raft::Membership& membership, NodeId node) {
    if (raft::is_member(membership, node)) return false;
    const auto directory = wire::decode_directory(membership.directory.view());
    return directory.ok() && std::ranges::find(*directory, node, &wire::MemberRecord::id) != directory->end();
}

}  // namespace kvbus::node
