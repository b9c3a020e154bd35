#include "node/membership/members.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/mutant.h"
#include "raft/membership.h"
#include "wire/addresses/peer_address.h"
#include "wire/announced_member.h"
#include "wire/limits.h"
#include "wire/tcp_url.h"

namespace kvbus::node {
namespace {

constexpr Duration greeting_interval_max = std::chrono::milliseconds{500};
constexpr Duration guest_lifetime = std::chrono::seconds{30};   // Each greeting restarts this time.
constexpr Duration greeting_age_max = std::chrono::seconds{3};  // Members greet every second.
constexpr std::size_t guests_max = wire::limits::members_max;

std::vector<Member> members_in(const raft::Membership& membership) {
    const auto directory = wire::decode_directory(membership.directory.view());
    KV_CHECK(directory.ok(), "the directory was checked before it came into the log");
    std::vector<Member> members;
    for (const NodeId id : raft::members_of(membership)) {
        const auto record = std::ranges::find(*directory, id, &wire::MemberRecord::id);
        Member member{.id = id, .learner = !raft::is_voter(membership, id)};
        if (record != directory->end()) {
            member.name = record->name;
            member.peer_url = record->peer_url;
        }
        members.push_back(std::move(member));
    }
    std::ranges::sort(members, {}, [](const Member& member) { return std::pair(member.name, member.id); });
    return members;
}

std::vector<NodeId> automatic_learners_in(const raft::Membership& membership) {
    const auto directory = wire::decode_directory(membership.directory.view());
    std::vector<NodeId> learners;
    for (const wire::MemberRecord& record : *directory)
        if (!record.stays_learner && std::ranges::count(membership.learners, record.id) > 0)
            learners.push_back(record.id);
    return learners;
}

const Member* find_in(const std::vector<Member>& members, NodeId node) {
    const auto found = std::ranges::find(members, node, &Member::id);
    return found == members.end() ? nullptr : &*found;
}

bool is_reachable(std::string_view url) {
    const auto parsed = wire::PeerAddress::parse(url);
    return parsed && wire::is_reachable(parsed->primary);
}

}  // namespace

Members::Members(const Member& self, machine::Level self_reads, const raft::Membership& membership,
                 Duration election_timeout_min)
    : self_(self),
      self_reads_(self_reads),
      greeting_interval_(std::min(greeting_interval_max, election_timeout_min)) {
    if (mutated(Mutant::forgetful_greeted_late)) greeting_interval_ = 5 * greeting_interval_max;
    changed({}, membership);
}

void Members::changed(Instant now, const raft::Membership& membership) {
    std::vector<Member> before = std::exchange(members_, members_in(membership));
    automatic_learners_ = automatic_learners_in(membership);
    witnesses_ = membership.witnesses;
    voters_with_data_ = membership.voters;
    learners_with_data_ = membership.learners;
    for (std::vector<NodeId>* nodes : {&voters_with_data_, &learners_with_data_})
        std::erase_if(*nodes, [&](NodeId node) { return raft::is_witness(membership, node); });
    const std::vector<Member> recorded = std::exchange(recorded_, members_);
    for (Member& member : members_) {
        const Member* known = find_in(before, member.id);
        // Under kvbus-etcd, the settings hold no own address, so the rules for the other members apply.
        if (member.id == self_.id && (known == nullptr || !self_.peer_url.empty())) known = &self_;
        const auto guest = std::ranges::find(guests_, member.id, &Guest::id);
        if (known == nullptr && guest != guests_.end()) known = &guest->node;
        if (known == nullptr) continue;
        member.client_url = known->client_url;
        member.etcd_urls = known->etcd_urls;
        if (known->peer_url.empty()) continue;
        // The address that a member has announced counts until the log changes it.
        const Member* record = find_in(recorded, member.id);
        const bool is_news = known != &self_ && (record == nullptr || record->peer_url != member.peer_url);
        if (member.peer_url.empty() || !is_news) member.peer_url = known->peer_url;
    }
    std::erase_if(guests_, [&](const Guest& guest) { return find(guest.node.id) != nullptr; });
    forget_recorded_addresses();
    std::erase_if(round_trips_, [&](const auto& each) { return find(each.first) == nullptr; });
    std::erase_if(capabilities_, [&](const auto& peer) { return find(peer.first) == nullptr; });
    for (Member& member : before) {
        if (member.id != self_.id && find(member.id) == nullptr) add_guest(now, std::move(member));
    }
    links_changed_ = true;
    next_ = {};
}

void Members::greeted(Instant now, NodeId from, const wire::Greeting& greeting) {
    const auto member = std::ranges::find(members_, from, &Member::id);
    if (member != members_.end()) {
        member->client_url = greeting.client_url;
        member->etcd_urls = greeting.etcd_urls;
        capabilities_[from] = {
            greeting.reads,
            now,
            greeting.state_bytes_max,
            greeting.memory_limit_bytes,
            greeting.held_level,
            greeting.is_witness,
            {greeting.leader_priority, greeting.process, !greeting.alarms.empty(), greeting.unreached}};
        if (member->peer_url == greeting.peer_url || !is_reachable(greeting.peer_url)) return;
        member->peer_url = greeting.peer_url;
        links_changed_ = true;
    } else {
        add_guest(now, {.id = from,
                        .name = greeting.name,
                        .peer_url = greeting.peer_url,
                        .client_url = greeting.client_url,
                        .etcd_urls = greeting.etcd_urls});
    }
}

void Members::advertise(NodeId node, const std::string& peer_address) {
    advertised_[node] = peer_address;
    forget_recorded_addresses();
}

std::string Members::own_advertisement() const {
    return advertised_.contains(self_.id) ? advertised_.at(self_.id) : "";
}

// Otherwise a member that has not been restarted yet would undo `member update`.
void Members::forget_recorded_addresses() {
    std::erase_if(advertised_, [&](const auto& each) {
        const Member* record = find_in(recorded_, each.first);
        return each.second.empty() ||
               (record == nullptr ? each.first != self_.id : record->peer_url == each.second);
    });
}

void Members::measured(NodeId node, Duration round_trip) {
    auto& [earlier, later] = round_trips_.try_emplace(node, round_trip, round_trip).first->second;
    earlier = std::exchange(later, round_trip);
}

Duration Members::round_trip() const {
    Duration longest{};
    for (const auto& [node, samples] : round_trips_)
        if (!is_witness(node)) longest = std::max(longest, std::min(samples.first, samples.second));
    return longest;
}

Duration Members::round_trip_of_election() const {
    Duration longest{};
    for (const auto& [node, samples] : round_trips_)
        longest = std::max(longest, std::min(samples.first, samples.second));
    return longest;
}

bool Members::is_automatic_learner(NodeId node) const {
    return std::ranges::count(automatic_learners_, node) > 0;
}

bool Members::is_witness(NodeId node) const {
    return std::ranges::binary_search(witnesses_, node);
}

bool Members::is_known_to_hold_data(NodeId node) const {
    const Member* member = find(node);
    if (member == nullptr || is_witness(node)) return false;
    const auto peer = capabilities_.find(node);
    return peer != capabilities_.end() ? !peer->second.is_witness : !member->learner;
}

Members::Candidacy Members::candidacy_of(NodeId node) const {
    const auto peer = capabilities_.find(node);
    return peer == capabilities_.end() ? Candidacy{} : peer->second.candidacy;
}

std::vector<std::string> Members::expect_at(const std::vector<Member>& moved) {
    std::vector<std::string> unknown;
    for (const Member& expected : moved) {
        const auto member = std::ranges::find(members_, expected.name, &Member::name);
        if (member == members_.end()) unknown.push_back(expected.name);
        if (member == members_.end() || wire::primary_url_in(member->peer_url) == expected.peer_url) continue;
        member->peer_url = expected.peer_url;
        links_changed_ = true;
    }
    return unknown;
}

machine::Level Members::level_of_member(Instant now, const Member& member) const {
    if (member.id == self_.id) return own_level();
    // A member that was only announced is refused when it joins, if its release is too old.
    if (wire::is_announced(member) && !capabilities_.contains(member.id)) return machine::level_newest;
    const auto peer = capabilities_.find(member.id);
    const bool is_known = peer != capabilities_.end() && now - peer->second.greeted < greeting_age_max;
    return is_known ? lower_of(peer->second.reads, peer->second.held_level) : machine::Level{};
}

machine::Level Members::held_level() const {
    machine::Level lowest = own_held_level_;
    for (const auto& [node, peer] : capabilities_)
        lowest = lower_of(lowest, peer.held_level);
    return lowest;
}

machine::Level Members::common_level(Instant now) const {
    machine::Level common = own_level();
    for (const Member& member : members_)
        common = std::min(common, level_of_member(now, member));
    return common;
}

std::uint64_t Members::lowest_state_bytes_max() const {
    std::uint64_t lowest = own_state_bytes_max_;
    for (const auto& [node, peer] : capabilities_)
        if (peer.state_bytes_max != 0 && (lowest == 0 || peer.state_bytes_max < lowest))
            lowest = peer.state_bytes_max;
    return lowest;
}

std::pair<NodeId, std::uint64_t> Members::lowest_memory_limit() const {
    std::pair<NodeId, std::uint64_t> lowest;
    for (const auto& [node, peer] : capabilities_)
        if (peer.memory_limit_bytes != 0 && (lowest.second == 0 || peer.memory_limit_bytes < lowest.second))
            lowest = {node, peer.memory_limit_bytes};
    return lowest;
}

std::string Members::names_below(Instant now, machine::Level level) const {
    std::string names;
    for (const Member& member : members_) {
        if (level_of_member(now, member) < level) names.append(names.empty() ? "" : ", ").append(member.name);
    }
    return names;
}

bool Members::may_read(NodeId node, machine::Level level) const {
    if (level <= machine::level_first) return true;
    const auto peer = capabilities_.find(node);
    if (peer != capabilities_.end()) return peer->second.reads >= level && !peer->second.is_witness;
    const Member* member = find(node);
    return member == nullptr || !member->learner;
}

void Members::add_guest(Instant now, Member node) {
    if (node.peer_url.empty()) return;
    const auto known = std::ranges::find(guests_, node.id, &Guest::id);
    if (known != guests_.end()) {
        known->until = now + guest_lifetime;
        links_changed_ = links_changed_ || known->node.peer_url != node.peer_url;
        known->node = std::move(node);
    } else if (guests_.size() < guests_max) {
        guests_.push_back({std::move(node), now + guest_lifetime});
        links_changed_ = true;
    }
    next_ = std::min(next_, now + guest_lifetime);
}

std::vector<NodeId> Members::due(Instant now) {
    if (now < next_) return {};
    if (std::erase_if(guests_, [&](const Guest& guest) { return guest.until <= now; }) > 0)
        links_changed_ = true;
    const bool all = now >= all_again_;
    if (all) all_again_ = now + 2 * greeting_interval_;
    next_ = all_again_;
    std::vector<NodeId> nodes;
    for (const Member& member : members_) {
        if (member.id == self_.id || (!all && !member.client_url.empty())) continue;
        nodes.push_back(member.id);
        if (member.client_url.empty()) next_ = std::min(all_again_, now + greeting_interval_);
    }
    if (members_.size() <= 1 && guests_.empty()) next_ = never;  // A new peer resets the deadline.
    return nodes;
}

const Member* Members::find(NodeId node) const {
    return find_in(members_, node);
}

std::vector<Member> Members::moved(machine::Level level) const {
    std::vector<Member> moved;
    for (std::size_t i = 0; i < members_.size(); ++i) {
        const std::string& recorded = recorded_[i].peer_url;
        const bool has_spoken = !members_[i].client_url.empty();
        const auto advertised = advertised_.find(members_[i].id);
        if (has_spoken && !recorded.empty() && members_[i].peer_url != recorded) {
            moved.push_back(members_[i]);
        } else if (level >= machine::level_peer_urls && advertised != advertised_.end() &&
                   wire::refines(advertised->second, recorded)) {
            moved.emplace_back(members_[i]).peer_url = advertised->second;
        }
    }
    return moved;
}

std::string Members::name_of(NodeId node) const {
    const Member* member = find(node);
    return member == nullptr ? "" : member->name;
}

std::optional<std::vector<Member>> Members::take_links() {
    if (!std::exchange(links_changed_, false)) return std::nullopt;
    std::vector<Member> links;
    for (const Member& member : members_) {
        if (member.id == self_.id) continue;
        if (mutated(Mutant::learners_not_connected) && member.learner) continue;
        links.push_back(member);
    }
    for (const Guest& guest : guests_)
        links.push_back(guest.node);
    return links;
}

bool Members::can_reach(NodeId node) const {
    return node != self_.id && (find(node) != nullptr || std::ranges::count(guests_, node, &Guest::id) > 0);
}

}  // namespace kvbus::node
