#include "node/membership/membership.h"

#include <algorithm>
#include <string>

#include "base/latencies.h"
#include "base/sometimes.h"
#include "base/version.h"
#include "node/membership/member_plan.h"
#include "node/membership/stamp.h"
#include "wire/addresses/peer_address.h"

namespace kvbus::node {
namespace {

constexpr Duration reply_age_max = std::chrono::seconds{3};  // Members greet each other every second.

}  // namespace

Membership::Membership(const Config& config, const Replica& replica, const Gate& gate, Logins& logins,
                       const Alarms& alarms, Peers& peers, const Ports& ports, Answers& answers)
    : config_(config),
      replica_(replica),
      gate_(gate),
      logins_(logins),
      alarms_(alarms),
      peers_(peers),
      transport_(ports.transport),
      disk_(ports.disk),
      answers_(answers),
      members_({config.self, config.name, follows_etcd(config.form) ? "" : config.peer_url, config.client_url,
                false, config.etcd_urls},
               config.reads, replica.core.membership(), config.raft.election_timeout_min),
      as_of_(std::max(replica.applied.index, Index{1})) {
    peers_.set_members(members_.list());
    check_own_removal();
    on_new_settings();
    members_.advertise(config.self, config.advertised_peer);
    for (const std::string& name : members_.expect_at(config.moved))
        log_warn("member " + config.name + ": --new-addresses names " + name + ", which is no member");
    connect();
}

void Membership::serve(const Requester& requester) const {
    std::vector<Member> members = members_.list();
    if (is_removed_ && requester.type == wire::RequestType::member_change)
        std::erase_if(members, [&](const Member& member) { return member.id == config_.self; });
    std::vector<std::string> cluster_keys;
    if (follows_etcd(config_.form)) {
        for (Member& member : members) {
            member.client_url.clear();  // A client reaches only the node on its own machine.
            if (!requester.route.is_in_process) member.peer_url = wire::primary_url_in(member.peer_url);
        }
    } else if (!requester.route.key().empty()) {
        cluster_keys = replica_.machine.auth().state().cluster_keys;
    } else if (config_.keys) {
        for (Member& member : members) {
            const auto plain = plain_urls_.find(member.id);
            member.client_url = plain == plain_urls_.end() ? "" : plain->second;
            if (member.id == config_.self) member.client_url = config_.plain_url;
        }
    }
    std::vector<Member> witnesses;
    std::erase_if(members, [&](const Member& member) {
        if (members_.is_witness(member.id))
            witnesses.push_back({member.id, member.name, member.peer_url, "", member.learner});
        return members_.is_witness(member.id);
    });
    answers_.reply(requester, wire::append_members_reply, members, as_of_, cluster_keys,
                   config_.request_bytes_max, witnesses);
}

void Membership::turn(Instant now) {
    subscribers_.turn(now);
    for (const NodeId member : members_.due(now)) {
        if (!unanswered_.insert(member).second) transport_.resolve_again(member);
        greet(now, member);
    }
    connect();
}

void Membership::connect() {
    if (const auto links = members_.take_links()) transport_.connect(*links);
}

void Membership::greet(Instant now, NodeId to, const wire::Greeting* in_reply_to) {
    const bool reply_wanted = in_reply_to == nullptr;
    wire::Greeting greeting{config_.name,          config_.client_url,  KVBUS_VERSION,
                            reply_wanted,          config_.peer_url,    config_.reads,
                            config_.session.value, config_.machine_name};
    if (const Member* self = members_.find(config_.self); self != nullptr && !self->peer_url.empty())
        greeting.peer_url = self->peer_url;
    greeting.etcd_urls = config_.etcd_urls;
    // The leader looks at an advertisement in each iteration, so a stale setting stays here.
    if (wire::refines(members_.own_advertisement(), greeting.peer_url))
        greeting.advertised_peer = members_.own_advertisement();
    greeting.is_witness = config_.raft.is_witness;
    if (!greeting.is_witness) {
        greeting.state_bytes_max = members_.own_state_bytes_max();
        greeting.memory_limit_bytes = config_.memory_limit_bytes;
        greeting.leader_priority = config_.leader_priority;
        if (greeting.leader_priority != 0) greeting.unreached = unreached_members(now);
    } else {
        greeting.report = {disk_.usage().free_bytes, config_.disk_free_bytes_min};
        if (config_.certificate) greeting.report.certificate = config_.certificate();
    }
    greeting.held_level = config_.held_level;
    greeting.stamp_us = reply_wanted ? stamp_of(now) : in_reply_to->stamp_us;
    for (const Alarm& alarm : alarms_.list(now))
        greeting.alarms.push_back({.type = alarm.type});
    if (greeting.is_witness && !replica_.core.witness_record())
        greeting.alarms.push_back({.type = std::string(wire::witness_alarm),
                                   .message = "has an empty data directory, and cannot vote"});
    gate_.add_to(greeting);
    if (follows_etcd(config_.form) && !greeting.is_witness && members_.is_known_to_hold_data(to))
        greeting.token_key = logins_.sealing_key();
    peers_.send(to, std::move(greeting));
}

// A reply proves the link in both directions.
std::vector<NodeId> Membership::unreached_members(Instant now) const {
    std::vector<NodeId> unreached;
    for (const Member& member : members_.list()) {
        const auto answered = answered_.find(member.id);
        const bool is_reached = answered != answered_.end() && now - answered->second < reply_age_max;
        if (!is_reached && member.id != config_.self) unreached.push_back(member.id);
    }
    return unreached;
}

void Membership::note_health(Instant now, NodeId from, const wire::Greeting& greeting) {
    wire::LinkStatus* link = peers_.link_to(from);
    if (link == nullptr) return;
    link->alarms = greeting.alarms;
    // A reply may be for an earlier process of this node, which had another clock.
    if (greeting.reply_wanted || greeting.stamp_us == 0 || greeting.stamp_us > stamp_of(now)) return;
    const std::chrono::microseconds round_trip{stamp_of(now) - greeting.stamp_us};
    record(link->round_trips, round_trip);
    // No cluster works with a longer round trip, so such a sample means that the member was stalled.
    if (round_trip < config_.raft.election_timeout_min) members_.measured(from, round_trip);
}

void Membership::on_greeting(Instant now, NodeId from, const wire::Greeting& greeting) {
    clones_.greeted(now, from, greeting);
    warn_of(now, from, greeting);
    note_health(now, from, greeting);
    if (follows_etcd(config_.form) && members_.find(from) != nullptr && !members_.is_witness(from))
        logins_.accept_seals_of(from, greeting.token_key);
    if (config_.keys && members_.find(from) != nullptr) plain_urls_[from] = greeting.plain_url;
    // Under kvbus-etcd only the log moves a member, as in etcd. The leader's log is the newest.
    wire::Greeting believed = greeting;
    if (follows_etcd(config_.form) && members_.find(from) != nullptr && from != replica_.role.leader)
        believed.peer_url.clear();
    if (!clones_.runs_twice(now, from)) members_.greeted(now, from, believed);
    members_.advertise(from, greeting.advertised_peer);
    peers_.on_greeting(from, greeting);
    connect();
    if (!greeting.reply_wanted) {
        unanswered_.erase(from);
        if (members_.find(from) != nullptr) answered_[from] = now;
        return;
    }
    sometimes(Sometimes::greeting_answered);
    greet(now, from, &greeting);
}

void Membership::warn_of(Instant now, NodeId from, const wire::Greeting& greeting) {
    if (const auto warning = clones_.warning(now, from)) log_warn("member " + config_.name + ": " + *warning);
    if (greeting.reads >= replica_.machine.level() || !older_release_gate_.pass(now)) return;
    log_warn("member " + config_.name + ": " + greeting.name + " runs kvbus " + greeting.version +
             ", which cannot follow: the cluster is at level " +
             std::to_string(replica_.machine.level().value) + "; install a newer release there");
}

void Membership::on_new_members(Instant now) {
    members_.changed(now, replica_.core.membership());
    peers_.set_members(members_.list());
    logins_.forget_seals_except(members_.list());
    std::erase_if(plain_urls_, [&](const auto& plain) { return members_.find(plain.first) == nullptr; });
    std::erase_if(unanswered_, [&](NodeId node) { return members_.find(node) == nullptr; });
    std::erase_if(answered_, [&](const auto& each) { return members_.find(each.first) == nullptr; });
    std::string names;
    for (const Member& member : members_.list()) {
        if (!names.empty()) names += ", ";
        names += member.name;
        if (members_.is_witness(member.id)) names += " (witness)";
        if (member.learner) names += " (learner)";
    }
    log_info("member " + config_.name + ": the members are " + names);
    connect();
}

void Membership::announce() {
    as_of_ = replica_.applied.index;
    subscribers_.for_each([this](const Route& route) {
        if (route.key().empty() || gate_.client_with(route.key()))
            serve({.route = route, .type = wire::RequestType::members});
    });
}

void Membership::on_members_applied() {
    announce();
    check_own_removal();
}

// Uses the applied membership, which no leader can roll back.
void Membership::check_own_removal() {
    if (was_removed(replica_.core.applied_membership(), config_.self)) on_dismissal();
}

// A leader first transfers leadership, or steps down for lack of a quorum.
void Membership::on_dismissal() {
    if (!replica_.leads()) is_removed_ = true;
}

// A removed leader is followed until it has transferred leadership.
bool Membership::dismiss(Instant now, NodeId from, const wire::PeerBody& body) {
    if (from == replica_.role.leader) return false;
    if (members_.find(from) != nullptr || !was_removed(replica_.core.applied_membership(), from))
        return false;
    sometimes(Sometimes::removed_member_dismissed);
    if (const auto* greeting = std::get_if<wire::Greeting>(&body)) {
        members_.greeted(now, from, *greeting);
        connect();
    }
    peers_.send(from, wire::Dismissal{});
    return true;
}

}  // namespace kvbus::node
