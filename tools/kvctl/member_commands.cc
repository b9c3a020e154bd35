// member list, add, remove, promote, update, replace; move-leader.
#include <algorithm>
#include <chrono>
#include <cstdio>

#include "base/clock.h"
#include "base/random.h"
#include "config/setting_values.h"
#include "kvctl/add_command.h"
#include "kvctl/exit_status.h"
#include "kvctl/flags.h"
#include "kvctl/history/last_holder.h"
#include "kvctl/interruption.h"
#include "kvctl/output.h"
#include "kvctl/parse_text.h"
#include "kvctl/text_forms.h"
#include "wire/addresses/peer_address.h"
#include "wire/announced_member.h"

namespace kvbus::kvctl {
namespace {

constexpr const char* member_help = "The member's name or hex id, as \"member list\" shows them";

// A member of etcd's API is shown with all URLs that it advertises.
std::string printed(const Globals& globals, client::Roster list) {
    for (Member& member : list.members) {
        if (globals.etcd_port && !member.etcd_urls.empty()) member.client_url = member.etcd_urls;
        if (const auto peer = wire::PeerAddress::parse(member.peer_url); peer && !peer->urls.empty())
            member.peer_url = text_of(peer->urls);
    }
    return make_printer(globals.print)->members(list);
}

// Translates etcd's peer URLs. Anything else stays, and the client library checks it.
std::string peer_address_of(const Globals& globals, const std::string& list) {
    std::vector<EtcdUrl> urls;
    for (const std::string_view item : list_items(list)) {
        const std::optional<EtcdUrl> url = etcd_url_of(item);
        if (!url || !globals.etcd_port) return list;
        urls.push_back(*url);
    }
    return urls.empty() ? list : wire::PeerAddress::of(urls).text();
}

Finish list_members(const Globals& globals) {
    Client& client = connect(globals);
    const auto members = client::roster(client);
    if (!members.ok()) return fail(members.error());
    return {exit_ok, printed(globals, *members), {}};
}

const Member* named(const MemberList& list, const std::string& name) {
    auto found = std::ranges::find(list.members, name, &Member::name);
    if (found == list.members.end()) {
        const auto id = parse_hex(name);
        if (id) found = std::ranges::find(list.members, NodeId{*id}, &Member::id);
    }
    return found == list.members.end() ? nullptr : &*found;
}

// Whoever was removed is in no list any more, but may be named by id once more: that is done already.
Result<NodeId> id_of(Client& client, const std::string& name) {
    const auto members = client::roster(client);
    if (!members.ok()) return members.error();
    if (const Member* member = named(*members, name)) return member->id;
    const auto id = parse_hex(name);
    if (id && name.size() > 8) return NodeId{*id};
    return Error{Code::member_not_found,
                 name + ": there is no such member; 'kvctl member list' shows who is"};
}

// For people a sentence, for programs the members there are now.
Finish done(const Globals& globals, const std::string& sentence, const client::Roster& members) {
    if (globals.print.format == Format::simple) return {exit_ok, sentence + "\n", {}};
    return {exit_ok, printed(globals, members), {}};
}

Finish change(const Globals& globals, const MemberChange& wanted, const char* what) {
    const auto members = client::change_roster(connect(globals), wanted);
    if (!members.ok()) return fail(members.error());
    return done(globals,
                "Member " + hex_number(wanted.member.value) + " " + what + " cluster " +
                    hex_number(members->header.cluster.value),
                *members);
}

// --- add ---------------------------------------------------------------------------------------------------

struct AddFlags {
    std::string name;
    std::string peer_url;
    bool learner = false;
    bool witness = false;
    bool force = false;
};

void add_add_flags(CLI::App& app, AddFlags& flags) {
    add_required(app, "NAME", flags.name, "The new member's --name");
    add_required(app, "--peer-urls", flags.peer_url,
                 "The member's --advertise-peer, tcp://HOST:PORT, or the peer URLs of kvbus-etcd");
    add_switch(app, "--learner", flags.learner, "Keep the member a learner until \"member promote\"");
    add_switch(app, "--witness", flags.witness, "The member is a witness: it votes, but gets no data");
    add_switch(app, "--force", flags.force, "Proceed even if the reachable voters have no spare vote");
}

// Through a node that answered just now: the first endpoint may be the one that is to be replaced.
std::string join_url(const Globals& globals, const MemberList& members) {
    if (globals.etcd_port) return "tcp://MEMBER:PORT";
    const auto found = std::ranges::find(members.members, members.header.node, &Member::id);
    const bool is_known = found != members.members.end() && !found->client_url.empty();
    return is_known ? found->client_url : globals.endpoints.front();
}

// Who asks again, since no answer came, means the same node.
Finish add(const Globals& globals, const AddFlags& flags) {
    const auto members = client::roster(connect(globals));
    if (!members.ok()) return fail(members.error());
    const std::string address = peer_address_of(globals, flags.peer_url);
    const bool is_of_etcd = address != flags.peer_url;  // Such a member brings its name when it joins.
    const auto announced = std::ranges::find_if(members->members, [&](const Member& member) {
        if (is_of_etcd) return wire::is_announced(member) && wire::share_endpoint(member.peer_url, address);
        return member.name == flags.name && member.peer_url == address;
    });
    const NodeId id = announced != members->members.end() ? announced->id : NodeId{random_seed() | 1};
    const MemberChange wanted{.kind = flags.witness ? MemberChangeKind::add_witness : MemberChangeKind::add,
                              .member = id,
                              .name = is_of_etcd ? wire::announced_name(id) : flags.name,
                              .peer_url = address,
                              .stays_learner = flags.learner,
                              .is_forced = flags.force};
    Finish finish = change(globals, wanted, "added to");
    if (finish.status != exit_ok || globals.print.format != Format::simple) return finish;
    const std::string name = flags.name + (flags.witness ? " --witness" : "");
    if (is_of_etcd)
        finish.out += "Start it: kvbus-etcd --name " + name + " --initial-advertise-peer-urls " +
                      flags.peer_url +
                      " --initial-cluster-state existing, with all members in --initial-cluster\n";
    else
        finish.out += "Start it: kvd --name " + name + " --listen-client tcp://HOST:PORT --listen-peer " +
                      flags.peer_url + " --join " + join_url(globals, *members) + "\n";
    return finish;
}

// --- remove, promote, update -------------------------------------------------------------------------------

struct MemberFlags {
    std::string member;
    std::string peer_url;
    bool force = false;
};

void add_member(CLI::App& app, MemberFlags& flags) {
    add_required(app, "MEMBER", flags.member, member_help);
}

void add_force(CLI::App& app, bool& force) {
    add_switch(app, "--force", force, "Proceed even if too few remaining voters are reachable");
}

void add_remove_flags(CLI::App& app, MemberFlags& flags) {
    add_member(app, flags);
    add_force(app, flags.force);
}

void add_update_flags(CLI::App& app, MemberFlags& flags) {
    add_member(app, flags);
    add_required(app, "--peer-urls", flags.peer_url,
                 "The new peer URL, tcp://HOST:PORT, or those of kvbus-etcd");
}

Finish change_one(const Globals& globals, const MemberFlags& flags, MemberChangeKind kind, const char* what) {
    const auto member = id_of(connect(globals), flags.member);
    if (!member.ok()) return fail(member.error());
    return change(globals,
                  {.kind = kind,
                   .member = *member,
                   .peer_url = peer_address_of(globals, flags.peer_url),
                   .is_forced = flags.force},
                  what);
}

Finish remove(const Globals& globals, const MemberFlags& flags) {
    Client& client = connect(globals);
    const auto members = client::roster(client);
    if (!members.ok()) return fail(members.error());
    const Member* member = named(*members, flags.member);
    LastHolder holder(member == nullptr ? NodeId{} : member->id);
    if (member != nullptr) holder.examine(client, *members);
    Finish finish = change_one(globals, flags, MemberChangeKind::remove, "removed from");
    if (finish.status == exit_ok && holder.warning()) write_warning(*holder.warning());
    return finish;
}

// Asking twice does no harm, so the cluster does not refuse it; but who asks wants to know that nothing
// changed.
Finish promote(const Globals& globals, const MemberFlags& flags) {
    const auto members = client::roster(connect(globals));
    if (!members.ok()) return fail(members.error());
    const Member* member = named(*members, flags.member);
    if (member != nullptr && !member->learner)
        return done(globals,
                    "Member " + hex_number(member->id.value) + " votes already in cluster " +
                        hex_number(members->header.cluster.value) + ": nothing was changed",
                    *members);
    return change_one(globals, flags, MemberChangeKind::promote, "promoted in");
}
Finish update(const Globals& globals, const MemberFlags& flags) {
    return change_one(globals, flags, MemberChangeKind::update, "updated in");
}

// --- replace -----------------------------------------------------------------------------------------------

struct ReplaceFlags {
    std::string old_member;
    std::string new_member;
    std::chrono::milliseconds wait = std::chrono::minutes{10};
    bool force = false;
};

void add_replace_flags(CLI::App& app, ReplaceFlags& flags) {
    add_required(app, "OLD", flags.old_member, member_help);
    add_required(app, "NEW", flags.new_member, "The --name of the member that takes its place");
    add_parsed(app, "--wait", flags.wait, parse_ttl,
               {"TIME", not_a_ttl, "How long the new member may take to join and catch up", false, "10m"});
    add_force(app, flags.force);
}

// How far the new one is, in words.
std::string state_of_replacement(Client& client, const client::Roster& members, const ReplaceFlags& flags) {
    const Member* successor = named(members, flags.new_member);
    if (successor == nullptr)
        return "waiting for " + flags.new_member + " to join: start it with kvd --name " + flags.new_member +
               " --join URL, or after 'kvctl member add'";
    if (members.is_witness(successor->id))
        return "waiting for the witness " + flags.new_member + " to answer the leader";
    const auto status = successor->client_url.empty() ? Result<EndpointStatus>(Error{})
                                                      : client.status(successor->client_url);
    if (!status.ok()) return "waiting for " + flags.new_member + ", which cannot be reached";
    return flags.new_member + " catches up: it has " + std::to_string(status->keys) + " keys, " +
           std::to_string(status->bytes >> 20) + " MiB";
}

Finish replace(const Globals& globals, const ReplaceFlags& flags) {
    Client& client = connect(with_calls_within(globals, flags.wait));
    const auto old_member = id_of(client, flags.old_member);
    if (!old_member.ok()) return fail(old_member.error());
    const Interruption interruption;
    const Instant until = monotonic_now() + flags.wait;
    bool may_complete = false;
    LastHolder holder(*old_member);
    for (std::string told;;) {
        const auto members = client::roster(client);
        const Member* successor = members.ok() ? named(*members, flags.new_member) : nullptr;
        Error refusal =
            members.ok() ? Error{Code::not_caught_up, flags.new_member + " has not joined"} : members.error();
        if (successor != nullptr) holder.examine(client, *members, successor->id);
        const bool awaits_history = successor != nullptr && holder.is_being_copied();
        if (awaits_history) {
            refusal.message = "the other members still copy the history on disk of " + flags.old_member;
        } else if (successor != nullptr) {
            const auto replaced = client::change_roster(client, {.kind = MemberChangeKind::replace,
                                                                 .member = *old_member,
                                                                 .successor = successor->id,
                                                                 .is_forced = flags.force});
            if (replaced.ok() && holder.warning()) write_warning(*holder.warning());
            if (replaced.ok())
                return done(globals,
                            "Member " + flags.old_member + " replaced by " + flags.new_member +
                                " in cluster " + hex_number(replaced->header.cluster.value),
                            *replaced);
            refusal = replaced.error();
            may_complete = may_complete || refusal.code == Code::timeout;
        }
        const Category category = category_of(refusal.code);
        const bool may_pass = refusal.code == Code::not_caught_up || category == Category::unavailable ||
                              category == Category::overloaded || category == Category::outcome_unknown;
        if (!may_pass || monotonic_now() >= until) return fail(refusal);
        if (members.ok()) {
            const std::string state = state_of_replacement(client, *members, flags) +
                                      (awaits_history ? ", and copies the history on disk" : "");
            if (state != told) std::fprintf(stderr, "%s\n", state.c_str());
            told = state;
        }
        if (interruption.wait(std::chrono::milliseconds{500}))
            return fail(exit_error,
                        std::string("interrupted; ") +
                            (may_complete ? "the change may still complete" : "nothing was replaced") +
                            ", and the same command goes on");
    }
}

// --- move-leader -------------------------------------------------------------------------------------------

Finish move_leader(const Globals& globals, const MemberFlags& flags) {
    Client& client = connect(globals);
    const auto before = client::roster(client);
    if (!before.ok()) return fail(before.error());
    const auto member = id_of(client, flags.member);
    if (!member.ok()) return fail(member.error());
    const auto after = client::change_roster(client, {.kind = MemberChangeKind::lead, .member = *member});
    if (!after.ok()) return fail(after.error());
    // The cluster chooses a member with data in place of a witness.
    const NodeId successor = after->is_witness(*member) ? after->header.leader : *member;
    return done(globals,
                "Leadership transferred from " + hex_number(before->header.leader.value) + " to " +
                    hex_number(successor.value),
                *after);
}

}  // namespace

void add_member_commands(CLI::App& app, Command& chosen) {
    CLI::App& group =
        add_group(app, "member", "Manages cluster membership", "Example: kvctl member list -w table");
    add_command(group, chosen,
                {"list", "Lists the members and where they listen", "Example: kvctl member list -w table"},
                list_members);
    add_command(
        group, chosen,
        {"add", "Adds a member before it starts",
         "Optional: a member started with kvd --join adds itself. The member is promoted to a voter once "
         "it has caught up.\n\n"
         "Example: kvctl member add n4 --peer-urls tcp://10.0.0.4:4371"},
        add_add_flags, add);
    add_command(group, chosen,
                {"remove", "Removes a member permanently",
                 "The removed member exits; a leader transfers leadership first. The host can return with an "
                 "empty data directory and kvd --join. A removal that would lose the quorum is rejected.\n\n"
                 "Example: kvctl member remove n2"},
                add_remove_flags, remove);
    add_command(group, chosen,
                {"promote", "Promotes a learner to a voter",
                 "Needed only for members added with --learner or kvd\n"
                 "--no-auto-promote.\n\n"
                 "Example: kvctl member promote n4"},
                add_member, promote);
    add_command(
        group, chosen,
        {"update", "Changes a member's peer URL",
         "A member restarted at another address announces that address itself, which takes precedence. "
         "Use this command when the member cannot reach its peers.\n\n"
         "Example: kvctl member update n2 --peer-urls tcp://10.0.0.12:4371"},
        add_update_flags, update);
    add_command(group, chosen,
                {"replace", "Replaces a member without reducing the number of voters",
                 "Waits until the new member has joined, caught up and copied the history on disk, and shows "
                 "the progress. Start the new "
                 "member with kvd --join, before or during the command. The old member then exits.\n\n"
                 "Example: kvctl member replace n2 n4"},
                add_replace_flags, replace);
    add_command(app, chosen,
                {"move-leader", "Transfers leadership to another voter",
                 "Writes pause for some milliseconds.\n\n"
                 "Example: kvctl move-leader n2"},
                add_member, move_leader);
}

}  // namespace kvbus::kvctl
