// The service Cluster, and the change of leaders.
#include <algorithm>

#include "base/random.h"
#include "client/extensions.h"
#include "config/setting_values.h"
#include "etcd/services/services.h"
#include "wire/addresses/peer_address.h"
#include "wire/announced_member.h"

namespace kvbus::etcd {
namespace {

// etcd's clients refuse other schemes than its own.
pb::MembersReply members_reply(const MemberList& list, const Options& options) {
    pb::MembersReply reply;
    for (const Member& member : list.members) {
        pb::Member& entry = *reply.add_members();
        entry.set_id(member.id.value);
        if (!wire::is_announced(member)) entry.set_name(member.name);  // An unstarted member has no name.
        entry.set_islearner(member.learner);
        if (auto peer = wire::PeerAddress::parse(member.peer_url)) {
            if (peer->urls.empty()) peer->urls = {{options.has_peer_tls, peer->primary}};
            for (const EtcdUrl& url : peer->urls)
                entry.add_peerurls(text_of(url));
        }
        if (member.etcd_urls.empty()) continue;
        for (const std::string_view url : list_items(member.etcd_urls))
            entry.add_clienturls(std::string(url));
    }
    return reply;
}

void answer_with_members(Call& call) {
    client::roster_async(call.gateway().client, call.answer_with([&gateway = call.gateway()](
                                                                     const client::Roster& list) {
        pb::MembersReply reply = members_reply(list, gateway.options);
        if (gateway.options.advertised.empty()) return reply;
        for (pb::Member& member : *reply.mutable_members()) {
            if (member.id() != gateway.cluster.header().node.value || list.is_witness(NodeId{member.id()}))
                continue;
            member.clear_clienturls();
            for (const EtcdUrl& url : gateway.options.advertised)
                member.add_clienturls(text_of(url));
        }
        return reply;
    }));
}

// A plain kvd has one TCP address for its peers.
std::optional<std::string> peer_url_of(const auto& request, const Options& options) {
    std::vector<EtcdUrl> urls;
    for (const std::string& text : request.peerurls()) {
        const std::optional<EtcdUrl> url = etcd_url_of(list_items(text).front());
        if (!url || text.find(',') != text.npos) return std::nullopt;
        urls.push_back(*url);
    }
    if (!urls.empty() && follows_etcd(options.form) && options.is_in_process)
        return wire::PeerAddress::of(urls).text();
    if (urls.size() != 1 || urls.front().address.port == 0) return std::nullopt;
    return text_of(urls.front().address);
}

OrStatus<pb::MembersReply> change_member(const Caller& caller, MemberChange change) {
    if (!change.member) return errors::member_not_found;
    change.is_forced = !caller.gateway.options.is_reconfiguration_strict;
    const Result<client::Roster> list = client::change_roster(caller.client, change);
    if (!list) return status_of(list.error());
    return members_reply(*list, caller.gateway.options);
}

OrStatus<Member> find_member(const Caller& caller, NodeId id) {
    const Result<client::Roster> list = client::roster(caller.client);
    if (!list) return status_of(list.error());
    const auto member = std::ranges::find(list->members, id, &Member::id);
    if (member == list->members.end()) return errors::member_not_found;
    return *member;
}

}  // namespace

// Clients list the members before they log in.
void list_members(Call& call, pb::MemberList& request) {
    if (!request.linearizable()) return answer_with_members(call);
    // Any linearizable read brings the node up to date, and this one needs no permission.
    call.gateway().client.lease_status_async(LeaseId{1}, false,
                                             call.on_result([&call](Result<LeaseStatus>& read) {
                                                 if (!read && read.error().code != Code::lease_not_found)
                                                     return call.fail(read.error());
                                                 answer_with_members(call);
                                             }));
}

OrStatus<pb::MemberAddReply> add_member(const Caller& caller, const pb::MemberAdd& request) {
    const auto peer_url = peer_url_of(request, caller.gateway.options);
    if (!peer_url) return errors::bad_member_urls;
    const Options& options = caller.gateway.options;
    // No member knows the settings of a separate kvetcd.
    if (request.islearner() && !options.is_in_process) {
        const Result<MemberList> before = caller.client.members();
        if (!before) return status_of(before.error());
        if (std::ranges::count(before->members, true, &Member::learner) >= options.learners_max)
            return errors::too_many_learners;
    }
    const NodeId id{random_seed() | 1};
    const auto added = change_member(caller, {.kind = MemberChangeKind::add,
                                              .member = id,
                                              .name = wire::announced_name(id),
                                              .peer_url = *peer_url,
                                              .stays_learner = request.islearner()});
    if (const auto* failure = std::get_if<Status>(&added)) {
        if (*failure == errors::too_large && request.islearner()) return errors::too_many_learners;
        return *failure == errors::too_few_members && follows_etcd(options.form) ? errors::unhealthy
                                                                                 : *failure;
    }
    pb::MemberAddReply reply;
    *reply.mutable_members() = std::get<pb::MembersReply>(added).members();
    for (const pb::Member& member : reply.members())
        if (member.id() == id.value) *reply.mutable_member() = member;
    return reply;
}

OrStatus<pb::MembersReply> remove_member(const Caller& caller, const pb::MemberChange& request) {
    return change_member(caller, {.kind = MemberChangeKind::remove, .member = NodeId{request.id()}});
}

OrStatus<pb::MembersReply> update_member(const Caller& caller, const pb::MemberChange& request) {
    const auto peer_url = peer_url_of(request, caller.gateway.options);
    if (!peer_url) return errors::bad_member_urls;
    return change_member(
        caller, {.kind = MemberChangeKind::update, .member = NodeId{request.id()}, .peer_url = *peer_url});
}

OrStatus<pb::MembersReply> promote_member(const Caller& caller, const pb::MemberChange& request) {
    const OrStatus<Member> member = find_member(caller, NodeId{request.id()});
    if (const auto* failure = std::get_if<Status>(&member)) return *failure;
    if (!std::get<Member>(member).learner) return errors::not_a_learner;
    return change_member(caller, {.kind = MemberChangeKind::promote, .member = NodeId{request.id()}});
}

OrStatus<pb::Done> move_leader(const Caller& caller, const pb::MoveLeader& request) {
    const Result<EndpointStatus> own = caller.client.status(caller.endpoints.front());
    if (!own) return status_of(own.error());
    if (own->header.leader != own->header.node) return errors::not_leader;
    const OrStatus<Member> target = find_member(caller, NodeId{request.targetid()});
    if (const auto* failure = std::get_if<Status>(&target))
        return *failure == errors::member_not_found ? errors::bad_transferee : *failure;
    if (std::get<Member>(target).learner) return errors::bad_transferee;
    const auto moved =
        change_member(caller, {.kind = MemberChangeKind::lead, .member = NodeId{request.targetid()}});
    if (const auto* failure = std::get_if<Status>(&moved))
        return failure->code == GrpcCode::invalid_argument ? errors::bad_transferee : *failure;
    return pb::Done{};
}

}  // namespace kvbus::etcd
