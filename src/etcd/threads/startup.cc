#include "etcd/threads/startup.h"

#include <algorithm>
#include <thread>

#include "client/extensions.h"

namespace kvbus::etcd {
namespace {

Result<Header> greet(Client& client, const std::string& key_file) {
    const Result<MemberList> members = client.members();
    if (!members) return members.error();
    if (key_file.empty()) return members->header;
    // Without a leader the node's local state must suffice, or not even serializable reads could be served.
    const auto auth = client::auth(client, wire::AuthRequest{.serializable = !members->header.leader});
    if (!auth) return auth.error();
    if (!client::is_of_root(*auth)) return auth->header;
    return Error{
        Code::invalid_argument,
        "gateway-key " + key_file + ": " + auth->caller +
            " may do everything, and so could each client that does not log in; make another with 'kvctl "
            "user add kvetcd' and 'kvctl user grant-role kvetcd gateway'"};
}

// The node that has just answered is the one that is known to be up.
std::optional<wire::NodeStatus> first_status(Gateway& gateway) {
    const Result<MemberList> list = gateway.client.members();
    if (!list) return std::nullopt;
    const auto node = std::ranges::find(list->members, list->header.node, &Member::id);
    const bool is_other =
        node != list->members.end() && !node->client_url.empty() && !gateway.options.reaches_one_node();
    const auto status =
        client::full_status(gateway.client, is_other ? node->client_url : gateway.options.endpoints.front());
    return status ? std::optional(*status) : std::nullopt;
}

void warn_of_missing_roles(Gateway& gateway) {
    if (gateway.options.gateway_key.empty()) return;
    const auto own = client::auth(gateway.client, {.serializable = true});
    if (own && std::ranges::count(own->state.users.at(0).roles, gateway_role) == 0)
        log_warn(
            "gateway-key: certificates name no users, and streams end with their tokens, until you run: "
            "kvctl user grant-role " +
            own->caller + " gateway");
    if (!gateway.root) return;
    const auto root = client::auth(*gateway.root, {.serializable = true});
    if (root && !client::is_of_root(*root))
        log_warn("root-key has no effect: its user " + root->caller + " lacks the role root");
}

}  // namespace

Result<FirstAnswer> await_cluster(Gateway& gateway, const std::atomic<bool>& is_stopping) {
    for (LogGate gate(std::chrono::seconds{30});;) {
        const Result<Header> header = greet(gateway.client, gateway.options.gateway_key);
        if (is_stopping) return Error{Code::closed};
        if (header) {
            warn_of_missing_roles(gateway);
            return FirstAnswer{*header, first_status(gateway)};
        }
        if (header.error().code == Code::invalid_argument) return header.error();
        if (gate.pass(gateway.now())) log_warn("etcd's API waits for the cluster: " + header.error().message);
        std::this_thread::sleep_for(std::chrono::milliseconds{200});
    }
}

void warn_of_open_ports(Gateway& gateway) {
    auto warn = gateway.tasks.on_loop([&gateway](const Result<AuthResult>& auth) {
        const bool is_open = auth && !auth->state.is_enabled && !gateway.is_migrating();
        for (const EtcdUrl& url : gateway.options.listen) {
            if (wire::is_loopback(url.address)) continue;
            if (!url.has_tls)
                log_warn(text_of(url) +
                         " is open to the network without TLS: keys, values and passwords can be read there");
            if (is_open && (!url.has_tls || gateway.options.tls.trusted_ca_file.empty()))
                log_warn("whoever reaches " + text_of(url) +
                         " may do everything: authentication is off, and clients need no certificate");
        }
    });
    if (!gateway.options.has_users()) return warn(Result<AuthResult>(AuthResult{}));
    client::auth_async(gateway.client, {.serializable = true}, warn);
}

}  // namespace kvbus::etcd
