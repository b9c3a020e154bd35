// Identifies the sender of a frame, and makes the few access checks that are safe on arrival. A write is
// authorized when it is applied, and a read when it is answered. Otherwise a lagging member would deny what
// was just granted, and could not distinguish a retry from a first attempt.
#include <string>
#include <variant>

#include "machine/permissions.h"
#include "machine/users/management_rules.h"
#include "node/state.h"
#include "wire/announced_member.h"
#include "wire/auth.h"
#include "wire/socket_directory.h"

namespace kvbus::node {

Admission Node::admission(Port port, std::string_view key) const {
    const Gate& gate = state_->gate;
    const bool is_known =
        port == Port::nodes ? !gate.node_with(key).empty() : gate.client_with(key).value != 0;
    if (is_known) return Admission::admitted;
    // A witness knows the members' keys while it follows a leader.
    const bool knows_all_keys = state_->config.raft.is_witness
                                    ? port == Port::nodes && serving() && !gate.cluster_keys().empty()
                                    : state_->knows_all_keys();
    return knows_all_keys ? Admission::refused : Admission::not_yet;
}

const std::vector<std::string>& Node::cluster_keys() const {
    return state_->gate.cluster_keys();
}

std::string_view Node::foreign_keys() const {
    return state_->gate.foreign_keys();
}

void Node::refused_connection(Instant now, Port port, std::string_view key, std::string_view host) {
    state_->audit.set_time(now);
    state_->audit.refused_connection(key, host, port == Port::nodes);
}

void Node::State::note_arrival(Instant now, const Route& route) {
    audit.set_time(now);
    if (!route.key().empty()) return;
    last_plain_request = now;
    counters.plain_client = route.host();
}

Node::State::Caller Node::State::caller_of(const Route& route, const wire::Bearer& bearer) {
    const bool names_host = !bearer.host.empty() && gate.is_gateway(route.key());
    Caller caller{.by = credential_of(route, bearer),
                  .is_anonymous = bearer.is_anonymous,
                  .connection = bearer.connection};
    if (!names_host || !config.has_users()) return caller;
    if (bearer.is_by_certificate && route.is_in_process) {
        const CredentialId user = user_of_certificate(bearer);
        caller.is_anonymous = !user;
        if (user) caller.by = user;
    }
    caller.gateways_client = Blob::copy_of(bearer.host);
    if (!bearer.certificate.empty()) caller.certificate = Blob::copy_of(bearer.certificate);
    caller.port = bearer.port;
    return caller;
}

// Returns zero if there is no such user. The user's own id is not valid with the role root.
CredentialId Node::State::user_of_certificate(const wire::Bearer& bearer) const {
    const machine::Auth& auth = replica.machine.auth();
    const User* user = auth.user(bearer.certificate);
    if (user == nullptr) return {};
    if (auth.find(user->id) != nullptr) return user->id;
    const bool may_be_root = bearer.may_be_root && replica.machine.level() >= machine::level_access_control;
    return may_be_root ? machine::stream_credential_of(user->id) : CredentialId{};
}

Result<CredentialId> Node::State::credential_of(const Route& route, const wire::Bearer& bearer) {
    const std::string_view token = bearer.token;
    if (route.key().empty() && token.empty()) return CredentialId{};
    if (route.key().empty()) return Error{Code::unauthenticated, "a token needs a connection with a key"};
    if (const CredentialId own = gate.client_with(route.key())) {
        if (token.empty()) return own;
        // Enabling authentication ends all tokens.
        if (const machine::Auth* logged = restrictions.auth();
            logged != nullptr && logged->state().is_enabled && !replica.machine.auth().state().is_enabled)
            return Error{Code::unavailable, "authentication is being enabled; try again"};
        return !bearer.host.empty() && gate.is_gateway(route.key()) ? logins.bearer_at_gateway(own, bearer)
                                                                    : logins.bearer_of(token);
    }
    if (!knows_all_keys()) return Error{Code::unavailable, "this member does not know the client's key yet"};
    return Error{Code::unauthenticated, "the client's key was removed; ask root for a new one"};
}

Result<void> Node::State::check_rule(const Requester& requester, const wire::AccessRule& rule) const {
    if (rule.need == wire::Need::denied)
        return Error{Code::permission_denied, "no client may use this method"};
    const bool is_checked_when_applied = requester.type == wire::RequestType::compact ||
                                         requester.type == wire::RequestType::migrate ||
                                         requester.type == wire::RequestType::erase;
    return restrictions.check_both([&](const machine::Auth& auth) -> Result<void> {
        if (requester.is_anonymous && auth.state().is_enabled && rule.need != wire::Need::nothing)
            return Error{Code::permission_denied,
                         "a client without a user may not " + std::string(rule.doing) + "; log in"};
        if (rule.need != wire::Need::root || is_checked_when_applied) return {};
        return machine::check_root(auth, requester.by, rule.doing);
    });
}

// etcd's API shows the hash only to root. It asks for the status in its own name if a certificate may lack a
// user.
bool Node::State::may_see_hash(Requester requester) const {
    constexpr wire::AccessRule rule = wire::access_rule_of("Maintenance/HashKV");
    if (requester.gateways_client.empty() || check_rule(requester, rule)) return true;
    requester.by = user_of_certificate({.certificate = requester.certificate.view(), .may_be_root = true});
    return requester.route.is_in_process && requester.by && check_rule(requester, rule);
}

// Any caller that the peer port admits gets here, so a joiner may only claim a member that root has added.
Result<void> Node::State::check_joiner(const wire::Request& request) const {
    if (std::holds_alternative<wire::MembersRequest>(request.body) ||
        std::holds_alternative<wire::StatusRequest>(request.body))
        return {};
    const auto* change = std::get_if<MemberChange>(&request.body);
    const Member* place = change == nullptr ? nullptr : membership.members().find(change->member);
    if (place != nullptr && place->peer_url == change->peer_url) {
        const bool is_claim = wire::adds_member(*change) || change->kind == MemberChangeKind::update;
        // Only a member that is merely announced may get another name.
        const bool name_fits =
            wire::is_announced(*place) || change->name.empty() || change->name == place->name;
        if (is_claim && name_fits) return {};
    }
    return Error{
        Code::permission_denied,
        "the peer port only admits a member that was announced at its address; run 'etcdctl member add'"};
}

Result<void> Node::State::check_at_intake(const Requester& requester, const wire::Request& request) const {
    using enum wire::RequestType;
    if (follows_etcd(config.form)) {
        // No entry may name a local caller below that level.
        if (!gate.has_adopted_keys() && requester.type != wire::RequestType::status &&
            requester.type != members)
            return Error{Code::unavailable,
                         "this member is in no cluster yet; a majority of the members must start"};
        if (requester.route.key() == wire::joiner_socket) return check_joiner(request);
    }
    if (!requester.is_anonymous && wire::access_rule_of(requester.type).need == wire::Need::keys) return {};
    if (requester.type != auth_change && requester.type != auth && requester.type != login)
        return check_rule(requester, wire::access_rule_of(requester.type));
    if (!requester.by)
        return Error{Code::unauthenticated,
                     config.keys
                         ? "users and roles are not for the port without keys; name a key file with --keys"
                         : "users and roles need keys, and this member has none; 'kvctl keys create "
                           "--from-cluster' makes some, and 'kvd dev --keys' is for trying them"};
    const auto* command = std::get_if<machine::Command>(&request.body);
    if (command != nullptr &&
        wire::adds_name_with_c1_control(*std::get<machine::ChangeAuth>(command->operation).change))
        return Error{Code::invalid_argument, "name: must not have a control character (U+0080 to U+009F)"};
    const auto* question = std::get_if<wire::AuthRequest>(&request.body);
    const bool names_method = question != nullptr && !question->etcd_method.empty();
    return check_rule(requester, names_method ? wire::access_rule_of(question->etcd_method)
                                              : wire::access_rule_of(requester.type));
}

Result<void> Node::State::sign(const Requester& requester, machine::Command& command) {
    const machine::Machine& machine = replica.machine;
    command.by = requester.by;
    // Earlier releases make the calls of root's certificate as local_root, and a retry may go to one of them.
    const machine::Principal* who =
        requester.certificate.empty() ? nullptr : machine.auth().find(requester.by);
    const bool is_root_by_certificate = follows_etcd(config.form) && who != nullptr && who->is_root &&
                                        requester.by == machine::stream_credential_of(who->id);
    command.client =
        gate.session_of(is_root_by_certificate ? machine::local_root : requester.by, command.client);

    auto* change = std::get_if<machine::ChangeAuth>(&command.operation);
    if (change == nullptr) return {};
    *change = {.change = change->change,
               .user = audit.name_of(requester.by),
               .host = requester.host(),
               .is_anonymous = requester.is_anonymous,
               .is_from_gateway = !requester.gateways_client.empty()};
    if (machine.level() >= machine::level_management_rules) return {};
    const Result<void> allowed = machine::check_management_rules(machine.auth(), *change, requester.by);
    change->is_anonymous = change->is_from_gateway = false;
    return allowed;
}

// Returns why the key does not belong to the sender, or "" if it may.
std::string_view Node::State::flaw_of_key(NodeId from, std::string_view key) const {
    const std::string_view name = gate.node_with(key);
    if (name.empty()) return "its key is no member's";
    const Member* member = membership.members().find(from);
    return member == nullptr || member->name == name ? "" : "its key is another member's";
}

}  // namespace kvbus::node
