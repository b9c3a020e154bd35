// Who has sent a frame, and the little that is refused before it takes effect.
//
// A write is checked when it is applied, and a read when it is answered. A node that is behind would else
// refuse what was just granted, and could not tell a retry from a first try.
#include <string>
#include <variant>

#include "machine/permissions.h"
#include "node/state.h"

namespace kvbus::node {

Admission Node::admission(Port port, std::string_view key) const {
    const Gate& gate = state_->gate;
    const bool is_known =
        port == Port::nodes ? !gate.node_with(key).empty() : gate.client_with(key).value != 0;
    if (is_known) return Admission::admitted;
    return state_->knows_all_keys() ? Admission::refused : Admission::not_yet;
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

Result<CredentialId> Node::State::caller_of(const Route& route, std::string_view token) const {
    if (route.key().empty() && token.empty()) return CredentialId{};
    if (route.key().empty()) return Error{Code::unauthenticated, "a token needs a connection with a key"};
    if (const CredentialId own = gate.client_with(route.key()))
        return token.empty() ? own : logins.bearer_of(token);
    if (!knows_all_keys()) return Error{Code::unavailable, "this node does not know the client's key yet"};
    return Error{Code::unauthenticated, "the client's key was removed; ask root for a new one"};
}

Result<void> Node::State::check_at_intake(const Asker& asker) const {
    using enum wire::RequestType;
    switch (asker.type) {
        case snapshot:
        case snapshot_chunk:
            return machine::check_root(replica.machine.auth(), asker.by, "take a backup");
        case member_change:
            return machine::check_root(replica.machine.auth(), asker.by, "change the members");
        case connections:
            return machine::check_root(replica.machine.auth(), asker.by, "see or close connections");
        case settings:
            return machine::check_root(replica.machine.auth(), asker.by, "see the settings");
        case auth_change:
        case auth:
        case login:
            if (asker.by) return {};
            return Error{
                Code::unauthenticated,
                config.keys ? "users and roles are not for the port without keys; name a key file with --keys"
                            : "users and roles need keys, and this node has none; 'kvctl keys create "
                              "--from-cluster' makes some, and 'kvd dev --keys' is for trying them"};
        default:
            return {};
    }
}

void Node::State::sign(const Asker& asker, machine::Command& command) {
    command.by = asker.by;
    command.client = gate.session_of(asker.by, command.client);
    if (auto* change = std::get_if<machine::ChangeAuth>(&command.operation)) {
        change->user = audit.name_of(asker.by);
        change->host = asker.route.host();
    }
}

// Empty when the frame may be its sender's.
std::string_view Node::State::flaw_of_key(NodeId from, std::string_view key) const {
    const std::string_view name = gate.node_with(key);
    if (name.empty()) return "its key is no node's";
    const Member* member = membership.members().find(from);
    return member == nullptr || member->name == name ? "" : "its key is another node's";
}

}  // namespace kvbus::node
