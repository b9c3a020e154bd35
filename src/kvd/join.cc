#include "kvd/join.h"

#include <algorithm>
#include <chrono>
#include <string>
#include <thread>

#include <kvbus/client.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/random.h"
#include "base/text.h"
#include "bus/local/tunnel_route.h"
#include "client/extensions.h"
#include "kvd/peers/peer_port_client.h"
#include "net/sockets.h"
#include "wire/addresses/peer_address.h"
#include "wire/announced_member.h"

namespace kvbus::kvd {
namespace {

using namespace std::chrono_literals;

constexpr auto patience = 60s;  // with a cluster that has no leader, or changes its members just now
constexpr auto pause_between_tries = 200ms;

// For the handshakes of a new connection, and a change of members.
Duration one_try(const Config& config) {
    return std::max<Duration>(3s, 5 * config.election_timeout);
}

Duration first_answer(const Config& config) {
    return std::max<Duration>(10s, one_try(config));
}

// For a question that may stay unanswered. A heartbeat interval is about a round trip.
Duration glance(const Config& config) {
    return std::max<Duration>(300ms, 5 * config.heartbeat_interval);
}

Error cannot_join(const Config& config, const Error& why) {
    if (follows_etcd(config.form))
        return {why.code,
                "cannot join the members of --initial-cluster: " +
                    (why.code != Code::connection && why.message.find(wire::ipc_scheme) == std::string::npos
                         ? why.message
                         : "none answers at its peer URL; start them, and check the peer certificates")};
    return {why.code, "--join " + joined_by(config.join, ",") + ": " + why.message};
}

std::unique_ptr<Client> client_of(const Config& config, Duration wait, const std::vector<std::string>& urls) {
    const auto timeout = std::chrono::ceil<std::chrono::milliseconds>(std::min<Duration>(wait, patience));
    if (config.form == MemberForm::kvd)
        return std::make_unique<Client>(
            ClientOptions{.endpoints = urls, .timeout = timeout, .keys = config.key_file});
    if (config.form == MemberForm::kvbus_etcd) return peer_port_client(config, urls, timeout);
    ClientOptions options{.endpoints = {}, .timeout = timeout, .stay_on_endpoints = true};
    for (const std::string& peer_url : urls) {
        const bus::TunnelRoute route{*config.sockets, wire::joiner_socket, *wire::tcp_url_of(peer_url)};
        route.request();
        options.endpoints.push_back(route.url());
    }
    return std::make_unique<Client>(options);
}

std::unique_ptr<Client> client_of(const Config& config, Duration wait) {
    return client_of(config, wait, config.join);
}

Error other_cluster(const Config& config) {
    if (follows_etcd(config.form))
        return cannot_join(
            config, {Code::wrong_cluster,
                     config.directory_to_delete() +
                         " belongs to another cluster. To join theirs, delete "
                         "that directory; to go on with its data, set --initial-cluster-state to new"});
    return cannot_join(config,
                       {Code::wrong_cluster,
                        "that member is of another cluster than the one that " + config.data_dir.native() +
                            " belongs to; leave out --join to go on in that one, or choose an empty "
                            "--data-dir to join the other"});
}

std::string described(const Config& config, const MemberList& list) {
    std::string names;
    for (const Member& member : list.members) {
        if (member.name != config.name) names += (names.empty() ? "" : ", ") + member.name;
    }
    return names;
}

bool votes(const MemberList& list, NodeId node) {
    return std::ranges::any_of(list.members,
                               [&](const Member& member) { return member.id == node && !member.learner; });
}

// Only who has entries gets a vote. So another directory has taken the announced id, or is a later copy.
Error id_is_taken(const Config& config) {
    return cannot_join(config,
                       {Code::member_exists, "the member that " + config.data_dir.native() +
                                                 " belongs to votes already, and this directory has none of "
                                                 "its entries; start it with the directory that has them, "
                                                 "or remove the member and join with an empty one"});
}

bool is_own_address(const Config& config, const std::string& peer_url) {
    const auto own = wire::PeerAddress::parse(config.advertised_peer),
               other = wire::PeerAddress::parse(peer_url);
    return own && other ? resolve_alike(*own, *other) : peer_url == config.advertise_peer;
}

// `member add` may have spelt this node's address in another way.
std::string address_in(const Config& config, const MemberList& list, NodeId self) {
    const auto place = std::ranges::find(list.members, self, &Member::id);
    return place != list.members.end() && is_own_address(config, place->peer_url) ? place->peer_url
                                                                                  : config.advertise_peer;
}

// None when no member is announced at this node's address.
NodeId announced_id(const Config& config, const MemberList& list) {
    for (const Member& member : list.members)
        if (wire::is_announced(member) && is_own_address(config, member.peer_url)) return member.id;
    return {};
}

// Returns the id that this witness had before it lost its disk, if any. Under kvd a learner can take a new
// one.
NodeId former_id(const Config& config, const client::Roster& list) {
    for (const Member& member : list.members)
        if (config.is_witness && list.is_witness(member.id) && member.name == config.name &&
            is_own_address(config, member.peer_url) && (!member.learner || follows_etcd(config.form)))
            return member.id;
    return {};
}

bool is_new_id(const MemberList& list, NodeId id) {
    const auto member = std::ranges::find(list.members, id, &Member::id);
    return member == list.members.end() || wire::is_announced(*member);
}

// The member that has answered may lag by any time, or be cut off, and its peer port then refuses this node.
// Returns whether another member has a place for this node; `client` then asks that member alone.
template <class HasPlace>
bool turn_to_informed_member(const Config& config, std::unique_ptr<Client>& client, HasPlace has_place) {
    for (const std::string& url : config.join) {
        std::unique_ptr<Client> other = client_of(config, one_try(config), {url});
        if (const auto members = client::roster(*other); !members.ok() || !has_place(*members)) continue;
        client = std::move(other);
        return true;
    }
    return false;
}

// Under kvbus-etcd a node cannot add itself. The member that answers may learn of the announcement late.
Result<client::Roster> await_announcement(const Config& config, std::unique_ptr<Client>& client) {
    const auto has_place = [&](const client::Roster& members) {
        return announced_id(config, members) || former_id(config, members);
    };
    for (Instant end = never; monotonic_now() < end;) {
        auto members = client::roster(*client);
        if (!members.ok() || has_place(*members)) return members;
        end = std::min(end, monotonic_now() + std::max<Duration>(3s, config.election_timeout));
        std::this_thread::sleep_for(pause_between_tries);
    }
    if (turn_to_informed_member(config, client, has_place)) return client::roster(*client);
    return Error{
        Code::member_not_found,
        "no new member is announced at this member's peer URL; run 'etcdctl member add' with the URL of "
        "--initial-advertise-peer-urls. If this member has lost its data, run 'etcdctl member remove' first"};
}

}  // namespace

Result<wire::Identity> newcomer(const Config& config) {
    log_info("member " + config.name + " asks " + joined_by(config.join, ",") + " to join");
    std::unique_ptr<Client> owned = client_of(config, first_answer(config));
    auto members = follows_etcd(config.form) ? await_announcement(config, owned) : client::roster(*owned);
    Client& client = *owned;
    // A node that is behind may know neither of an announcement nor that its id was taken. So it catches up
    // for a read, and the answer to a change is the leader's.
    if (!follows_etcd(config.form) && members.ok() && members->header.leader &&
        client.get(config.name, {.count_only = true}).ok())
        members = client::roster(client);
    if (const NodeId id = members.ok() ? announced_id(config, *members) : NodeId{})
        members = client::change_roster(
            client,
            {.kind = MemberChangeKind::update, .member = id, .peer_url = address_in(config, *members, id)});
    if (!members.ok()) return cannot_join(config, members.error());
    const NodeId id = std::max(announced_id(config, *members), former_id(config, *members));
    return wire::Identity{members->header.cluster, id ? id : NodeId{random_seed() | 1}, config.name};
}

Result<Joined> join(const Config& config, const wire::Identity& identity) {
    std::unique_ptr<Client> client = client_of(config, one_try(config));
    const auto has_place = [&](const client::Roster& members) {
        return members.header.cluster == identity.cluster &&
               std::ranges::count(members.members, identity.node, &Member::id) > 0;
    };
    MemberChange add{.kind = config.is_witness ? MemberChangeKind::add_witness : MemberChangeKind::add,
                     .member = identity.node,
                     .name = config.name,
                     .stays_learner = config.stays_learner,
                     .reads_level = machine::level_newest.value};
    const Instant begun = monotonic_now();
    for (bool is_new = false;;) {
        auto members = client::roster(*client);
        if (members.ok() && members->header.cluster != identity.cluster) return other_cluster(config);
        if (follows_etcd(config.form) && members.ok() && !has_place(*members) &&
            turn_to_informed_member(config, client, has_place))
            members = client::roster(*client);
        // After a restore, the cluster needs its witness before it reaches the level that admits a new one.
        if (members.ok() && config.is_witness && members->is_witness(identity.node) &&
            votes(*members, identity.node) && !is_new)
            return Joined::again;
        if (members.ok()) {
            is_new = is_new || is_new_id(*members, identity.node);
            add.peer_url = address_in(config, *members, identity.node);
            members = client::change_roster(*client, add);
        }
        if (members.ok() && votes(*members, identity.node) && !config.is_witness) return id_is_taken(config);
        if (members.ok()) {
            log_info("member " + config.name + " joins " + described(config, *members));
            return is_new && !votes(*members, identity.node) ? Joined::with_new_id : Joined::again;
        }
        Error why = members.error();
        if (config.is_witness && why.code == Code::unsupported)
            why = {
                Code::unavailable,
                "a member runs a release that knows no witness; upgrade all members to kvbus 0.28 or later"};
        const bool may_pass =
            category_of(why.code) == Category::unavailable || why.code == Code::outcome_unknown;
        if (!may_pass || monotonic_now() - begun > patience) return cannot_join(config, why);
        log_warn("member " + config.name + " waits to join: " + why.message);
        std::this_thread::sleep_for(pause_between_tries);
    }
}

machine::Level level_to_join(const Config& config) {
    const std::unique_ptr<Client> owned = client_of(config, glance(config));
    Client& client = *owned;
    for (const auto& url : config.join)
        if (const auto status = client.status(url)) return machine::Level{status->level};
    return {};
}

Result<void> check_cluster(const Config& config, const wire::Identity& identity) {
    const auto members = client_of(config, glance(config))->members();
    if (members.ok() && members->header.cluster != identity.cluster) return other_cluster(config);
    return {};
}

}  // namespace kvbus::kvd
