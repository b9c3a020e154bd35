#include "node/auth/gate.h"

#include <algorithm>
#include <array>

#include "base/secrets.h"
#include "wire/big_endian.h"
#include "wire/socket_directory.h"

namespace kvbus::node {
namespace {

std::string_view name_with(const std::vector<NamedKey>& nodes, std::string_view key) {
    const auto found = std::ranges::find(nodes, key, &NamedKey::key);
    return found == nodes.end() ? std::string_view{} : found->name;
}

}  // namespace

bool Gate::has_adopted_keys() const {
    if (follows_etcd(config_.form)) return replica_.machine.level() >= machine::level_local_callers;
    const std::vector<std::string>& known = auth().state().cluster_keys;
    return config_.keys && std::ranges::find(known, config_.keys->server_key) != known.end();
}

CredentialId Gate::client_with(std::string_view key) const {
    if (follows_etcd(config_.form))
        return key == wire::root_socket ? machine::local_root : machine::local_gateway;
    return has_adopted_keys() ? auth().credential_of(key) : CredentialId{};
}

bool Gate::is_gateway(std::string_view key) const {
    const machine::Principal* who = auth().find(client_with(key));
    return who != nullptr && (who->is_gateway || who->is_root);
}

std::string_view Gate::known_node_with(std::string_view key) const {
    if (!config_.keys) return {};
    const wire::KeyFile& file = *config_.keys;
    const bool file_is_newer = file.cluster == config_.cluster && auth_revision() < file.auth_revision;
    if (witness_keys_) {
        const std::string_view name = name_with(witness_keys_->nodes, key);
        return name.empty() && file_is_newer ? name_with(file.nodes, key) : name;
    }
    // A node may get its file before it has applied that renewal. The others still have their old keys then.
    const bool lacks_only_the_renewal = file_is_newer && auth().state().revision + 1 == file.auth_revision;
    const machine::Principal* known =
        auth().find(lacks_only_the_renewal ? auth().credential_of(key) : client_with(key));
    if (known != nullptr && known->is_node()) return known->name;
    return file_is_newer || !has_adopted_keys() ? name_with(file.nodes, key) : std::string_view{};
}

// Vouching counts only while the voucher's own key is valid, so revoking a stolen key undoes it.
std::string_view Gate::node_with(std::string_view key) const {
    if (const std::string_view name = known_node_with(key); !name.empty()) return name;
    for (const auto& [voucher, vouched] : vouched_) {
        if (vouched.auth_revision <= auth_revision() || known_node_with(voucher).empty()) continue;
        if (const std::string_view name = name_with(vouched.nodes, key); !name.empty()) return name;
    }
    return {};
}

ClientId Gate::session_of(CredentialId by, ClientId chosen) {
    const machine::Principal* who = auth().find(by);
    if (who == nullptr || !chosen) return chosen;
    if (latest_session_.user != who->id || latest_session_.chosen != chosen) {
        std::array<char, 16> both{};
        wire::store_big_endian(both.data(), who->id.value);
        wire::store_big_endian(both.data() + 8, chosen.value);
        const std::string hash = secure_hash({both.data(), both.size()}, 16);
        latest_session_ = {who->id, chosen, ClientId{wire::load_big_endian<std::uint64_t>(hash.data()) | 1}};
    }
    return latest_session_.own;
}

wire::WitnessKeys Gate::node_keys() const {
    if (!has_adopted_keys()) return {};
    wire::WitnessKeys keys{.auth_revision = auth().state().revision,
                           .cluster_keys = auth().state().cluster_keys};
    for (const NodeKeys& node : auth().state().nodes) {
        for (const PublicKey& key : node.keys)
            keys.nodes.push_back({node.name, key.key});
    }
    return keys;
}

// After all credentials were replaced, only the key file is valid.
void Gate::adopt(wire::WitnessKeys keys) {
    witness_keys_.reset();
    if (config_.keys && std::ranges::count(keys.cluster_keys, config_.keys->server_key) > 0)
        witness_keys_ = std::move(keys);
}

void Gate::add_to(wire::Greeting& greeting) const {
    wire::WitnessKeys keys = node_keys();
    greeting.plain_url = config_.plain_url;
    greeting.auth_revision = keys.auth_revision;
    greeting.node_keys = std::move(keys.nodes);
}

void Gate::on_greeting(std::string_view key, const wire::Greeting& greeting) {
    std::erase_if(vouched_, [&](const auto& each) { return known_node_with(each.first).empty(); });
    std::erase_if(used_, [&](const std::string& used) { return known_node_with(used).empty(); });
    if (known_node_with(key).empty()) return;
    vouched_.insert_or_assign(std::string(key), Vouched{greeting.auth_revision, greeting.node_keys});
    used_.emplace(key);
}

// A membership entry also updates the members' keys, but a restore or a recovery has no such entry.
std::optional<AuthChange> Gate::match_due(const Members& members) const {
    const auto is_member = [&](const std::string& name) {
        return std::ranges::count(members.list(), name, &Member::name) > 0;
    };
    const auto is_right = [&](const NodeKeys& node) { return node.has_joined == is_member(node.name); };
    if (std::ranges::all_of(auth().state().nodes, is_right) || !is_member(config_.keys->name) ||
        replica_.core.membership() != replica_.core.applied_membership())
        return std::nullopt;
    AuthChange change{.kind = AuthChangeKind::match_members};
    for (const NodeKeys& node : auth().state().nodes)
        if (is_member(node.name)) change.nodes.push_back({node.name, node.keys.back().key});
    return change;
}

std::optional<AuthChange> Gate::change_due(const Members& members) const {
    if (!config_.keys || !replica_.leads() || replica_.machine.level() < machine::level_auth)
        return std::nullopt;
    const wire::KeyFile& own = *config_.keys;
    if (!has_adopted_keys()) {
        return AuthChange{.kind = AuthChangeKind::found,
                          .public_key = own.server_key,
                          .nodes = own.nodes,
                          .root_key = own.root_key};
    }
    for (const NodeKeys& node : auth().state().nodes) {
        if (node.keys.size() < 2) continue;
        const std::string& newer = node.keys.back().key;
        if (newer == own.public_key || used_.contains(newer))
            return AuthChange{.kind = AuthChangeKind::retire_key, .name = node.name, .public_key = newer};
    }
    return match_due(members);
}

std::optional<AuthChange> Gate::take_change(Instant now, const Members& members) {
    if (now < next_change_) return std::nullopt;
    std::optional<AuthChange> change = change_due(members);
    if (!change) return change;
    next_change_ = now + config_.resend_interval();  // Most commits take less time.
    const std::vector<std::string>& present = auth().state().cluster_keys;
    if (change->kind != AuthChangeKind::found || present.empty()) return change;
    const std::string fingerprint = to_hex(secure_hash(present.back(), 16)).substr(0, 8);
    if (fingerprint == config_.replaced_keys) return change;
    foreign_keys_ = fingerprint;
    return std::nullopt;
}

Instant Gate::deadline(const Members& members) const {
    return change_due(members) ? next_change_ : never;
}

}  // namespace kvbus::node
