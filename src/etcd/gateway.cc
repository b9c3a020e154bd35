#include "etcd/gateway.h"

#include <algorithm>
#include <thread>

#include "base/clock.h"
#include "base/log.h"
#include "client/extensions.h"
#include "etcd/replies/heap.h"
#include "etcd/rpc/call.h"
#include "etcd/rpc/errors.h"

namespace kvbus::etcd {
namespace {

// As in etcd: time for the disks, and for an election. A node holds no request for more than a minute.
std::chrono::milliseconds call_timeout(const Options& options) {
    const Duration wanted = std::chrono::seconds{5} + 2 * options.election_timeout;
    return std::chrono::ceil<std::chrono::milliseconds>(std::min<Duration>(wanted, std::chrono::minutes{1}));
}

// A node gives one key three quarters of its 100,000 watches.
ClientOptions client_options(const Options& options, const std::string& key_file) {
    return {.endpoints = options.endpoints,
            .timeout = call_timeout(options),
            .in_flight_max = 16'384,
            .stay_on_endpoints = options.sockets.has_value(),
            .keys = key_file,
            .watches_max = 75'000};
}

std::optional<Client> root_client(const Options& options) {
    ClientOptions root = client_options(options, options.root_key);
    root.endpoints = options.root_endpoints;
    if (!options.sockets && options.root_key.empty()) return std::nullopt;
    return std::optional<Client>(std::in_place, root);
}

Result<Header> greet(Client& client, const std::string& key_file) {
    const Result<MemberList> members = client.members();
    if (!members) return members.error();
    if (key_file.empty()) return members->header;
    // Without a leader what the node knows must do, or not even serializable reads could be served.
    const auto auth = client::auth(client, wire::AuthRequest{.serializable = !members->header.leader});
    if (!auth) return auth.error();
    if (!is_of_root(*auth)) return auth->header;
    return Error{
        Code::invalid_argument,
        "gateway-key " + key_file + ": " + auth->caller +
            " may do everything, and so could each client that does not log in; make another with 'kvctl "
            "user add kvetcd' and 'kvctl user grant-role kvetcd gateway'"};
}

// Before the ports open. The node that has just answered is the one that is known to be up.
void note_migration(Gateway& gateway, const MemberList& list) {
    const auto node = std::ranges::find(list.members, list.header.node, &Member::id);
    const bool is_other = node != list.members.end() && !node->client_url.empty() && !gateway.options.sockets;
    const auto status =
        client::full_status(gateway.client, is_other ? node->client_url : gateway.cluster.own_endpoint());
    if (status) gateway.cluster.note(*status);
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
    if (root && !is_of_root(*root))
        log_warn("root-key has no effect: its user " + root->caller + " lacks the role root");
}

}  // namespace

// Who is not root sees its own user, no other user, and no nodes.
bool is_of_root(const AuthResult& auth) {
    const auto own = std::ranges::find(auth.state.users, auth.caller, &User::name);
    return !auth.state.nodes.empty() || own == auth.state.users.end() ||
           std::ranges::count(own->roles, root_role) > 0;
}

Gateway::Gateway(const Options& given)
    : options(given),
      client(client_options(options, options.gateway_key)),
      root(root_client(options)),
      cluster(client, tasks, options.endpoints.front()),
      certificate_users(client, root, tasks, workers) {
    if (options.sockets) return;  // there is only the local node
    client::read_locally(client);
    if (root) client::read_locally(*root);
}

Result<void> Gateway::await_cluster() {
    LogGate gate(std::chrono::seconds{30});
    for (;;) {
        const Result<Header> header = greet(client, options.gateway_key);
        if (header) {
            cluster.note(*header);
            if (const Result<MemberList> list = client.members()) note_migration(*this, *list);
            warn_of_missing_roles(*this);
            return {};
        }
        if (header.error().code == Code::invalid_argument) return header.error();
        if (gate.pass(monotonic_now())) log_warn("kvetcd waits for the cluster: " + header.error().message);
        std::this_thread::sleep_for(std::chrono::milliseconds{200});
    }
}

bool Gateway::is_migrating() const {
    if (cluster.migration() != machine::MigrationPhase::none) return is_in_progress(cluster.migration());
    return options.awaits_migration && !cluster.has_data();
}

bool Gateway::has_quota_for(std::size_t bytes) {
    if (options.quota_bytes == 0 || cluster.state_bytes() + bytes <= options.quota_bytes) return true;
    refused_bytes = bytes;
    if (quota_gate.pass(monotonic_now()))
        log_warn("kvetcd refuses a put of " + std::to_string(bytes) + " bytes: the state takes " +
                 std::to_string(cluster.state_bytes()) + " of " + std::to_string(options.quota_bytes) +
                 " (quota-backend-bytes); remove keys and compact, or raise it");
    return false;
}

std::vector<Alarm> Gateway::alarms_with(std::vector<Alarm> of_node) const {
    if (refused_bytes > 0 && of_node.empty()) of_node.push_back({.type = "NOSPACE"});
    return of_node;
}

void Gateway::tick(Instant now) {
    stalls.note_running(now);
    if (cluster.state_bytes() + refused_bytes <= options.quota_bytes) refused_bytes = 0;
    // Only a reply tells a client that its local node is up to date again.
    if (cluster.tick(now) && root && !options.sockets)
        client::read_serializable(*root, "health", {.count_only = true}, {.url = cluster.own_endpoint()},
                                  [](const Result<GetResult>&) {});
    certificate_users.tick();
    for (const auto& retry : std::exchange(retries, {}))
        retry();
    for (Call* call : timed_calls)
        call->check_deadline(now);
    reply_budget.release_idle_spares(now);
    if (reply_budget.has_come_to_rest()) (void)workers.add(return_free_heap);
    admission.forget_gone();
    json_calls.forget_gone();
    std::erase_if(lasting_calls, [](const std::weak_ptr<Call>& call) { return call.expired(); });
    for (const std::weak_ptr<Call>& lasting : lasting_calls)
        if (const auto call = lasting.lock()) call->tick(now);
}

void Gateway::admit_waiting(Instant now) {
    json_calls.admit_waiting([](Call& call) { call.admit_among_json_calls(); });
    if (const std::vector<RenewalBatch::Send> due = renewals.take_due(now); !due.empty())
        client::send_together(client, [&] { std::ranges::for_each(due, &RenewalBatch::Send::operator()); });
    if (!gathering.is_over(now, admission.waiting(), admission.under_way()) || admission.waiting() == 0)
        return;
    client::send_together(client, [&] { admission.admit_waiting([](Call& call) { call.admit(); }); });
}

void Gateway::end_lasting_calls() {
    is_stopping = true;
    for (const std::weak_ptr<Call>& lasting : lasting_calls)
        if (const auto call = lasting.lock()) call->stop();
}

}  // namespace kvbus::etcd
