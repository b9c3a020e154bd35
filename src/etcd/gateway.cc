#include "etcd/gateway.h"

#include <algorithm>
#include <utility>

#include "base/log.h"
#include "client/extensions.h"
#include "etcd/rpc/call.h"
#include "etcd/rpc/errors.h"

namespace kvbus::etcd {
namespace {

constexpr Duration node_pause = std::chrono::milliseconds{1};  // The node does not say when it has read.

// As in etcd, a call has time for the disks and for an election. A node holds a request for at most a minute.
std::chrono::milliseconds call_timeout(const Options& options) {
    const Duration wanted = std::chrono::seconds{5} + 2 * options.election_timeout;
    return std::chrono::ceil<std::chrono::milliseconds>(std::min<Duration>(wanted, std::chrono::minutes{1}));
}

// A node gives one key three quarters of its 100,000 watches.
ClientOptions client_options(const Options& options, const std::string& key_file) {
    return {.endpoints = options.endpoints,
            .timeout = call_timeout(options),
            .in_flight_max = 16'384,
            .stay_on_endpoints = options.reaches_one_node(),
            .keys = options.is_in_process ? "" : key_file,
            .watches_max = 75'000};
}

std::unique_ptr<Client> root_client(const Options& options, client::Hosting hosting) {
    ClientOptions root = client_options(options, options.root_key);
    root.endpoints = options.root_endpoints;
    if (!follows_etcd(options.form) && options.root_key.empty()) return nullptr;
    if (hosting.seed) hosting.seed = ~*hosting.seed;
    return client::make_hosted(root, hosting);
}

}  // namespace

Gateway::Gateway(SharedState& state, const NodeLink& link, Clock clock, std::optional<std::uint64_t> seed)
    : shared(state),
      now(std::move(clock)),
      node(link),
      owned_client(client::make_hosted(client_options(options, options.gateway_key),
                                       {.has_own_thread = false,
                                        .dial = link.as_gateway,
                                        .seed = seed,
                                        .is_lossless = options.is_in_process})),
      root(root_client(options, {.has_own_thread = false,
                                 .dial = link.as_root,
                                 .seed = seed,
                                 .is_lossless = options.is_in_process})) {
    for (Client* each : {&client, root.get()}) {
        if (each == nullptr || client::loop_of(*each) == nullptr) continue;
        client_loops.push_back(client::loop_of(*each));
        if (!options.reaches_one_node()) client::read_locally(*each);
    }
}

void Gateway::poll_for(PollSet& polled) {
    tasks.poll_for(polled);
    native_streams.poll_for(polled);
    for (client::Driven* loop : client_loops)
        loop->poll_for(polled);
}

Instant Gateway::deadline() const {
    // Another thread may free what these wait for.
    constexpr Duration shared_limit_pause = std::chrono::milliseconds{5};
    const bool awaits_shared_limit = json_calls.waiting() > 0;
    Instant first = std::min(
        {tasks.deadline(), batcher.deadline(), renewals.deadline(), native_streams.deadline(now),
         awaits_shared_limit ? now() + shared_limit_pause : never, awaits_node ? now() + node_pause : never});
    for (const client::Driven* loop : client_loops)
        first = std::min(first, loop->deadline());
    return first;
}

void Gateway::receive(Instant time, const PollSet& polled) {
    for (client::Driven* loop : client_loops)
        loop->receive(time, polled);
    tasks.run(polled);
    native_streams.turn(polled);
}

// The calls of one loop iteration share a frame.
void Gateway::send(Instant time) {
    divide_calls();
    json_calls.admit_waiting([](Call& call) { call.admission().grant_json_slot(); });
    stream_requests.admit_waiting([](Call& call) { call.admission().admit(); });
    for (const RenewalBatch::Send& renew : renewals.take_due(time))
        renew();
    awaits_node = false;
    if (batcher.should_flush(time, admission.waiting(), admission.in_flight())) {
        const std::uint64_t cost_max =
            CallBatcher::cost_max(unread_by_node(), has_unread_input, admission.arrived_cost());
        admission.admit_waiting([](Call& call) { call.admission().admit(); }, cost_max);
        awaits_node = admission.waiting() > 0 && admission.has_capacity();
    }
    for (client::Driven* loop : client_loops)
        loop->send(time);
}

std::size_t Gateway::unread_by_node() const {
    std::size_t bytes = 0;
    for (const client::Driven* loop : client_loops)
        bytes += loop->unread_bytes();
    return bytes;
}

void Gateway::divide_calls() {
    static_assert(2 * admitted_calls_max == all_groups_calls_max);
    const std::size_t calls_per_group = (all_groups_calls_max - shared.waiting_calls.used()) / 2;
    admission.limit_calls(calls_per_group);
    admission.limit_bytes(shares.admitted / options.threads);
    stream_requests.limit_calls(calls_per_group);
    const std::size_t json_calls_max = options.streams_max.value_or(UINT32_MAX);
    json_calls.limit_calls(json_calls_max -
                           std::min(json_calls_max, shared.json_calls - json_calls.in_flight()));
}

bool Gateway::is_migrating() const {
    if (cluster.migration() != machine::MigrationPhase::none) return is_in_progress(cluster.migration());
    return options.awaits_migration && !cluster.has_data();
}

bool Gateway::has_quota_for(std::size_t bytes) {
    if (options.quota_bytes == 0 || cluster.state_bytes() + bytes <= options.quota_bytes) return true;
    shared.refused_bytes = bytes;
    if (quota_gate.pass(now()))
        log_warn("etcd's API refuses a put of " + std::to_string(bytes) + " bytes: the state takes " +
                 std::to_string(cluster.state_bytes()) + " of " + std::to_string(options.quota_bytes) +
                 " (quota-backend-bytes); remove keys and compact, or raise it");
    return false;
}

std::vector<Alarm> Gateway::alarms_with(std::vector<Alarm> of_node) const {
    of_node = wire::without_warnings(std::move(of_node));
    if (shared.refused_bytes > 0 && of_node.empty()) of_node.push_back({.type = "NOSPACE"});
    return of_node;
}

void Gateway::tick(Instant time) {
    stalls.note_running(time);
    shares = shared.shares();
    if (cluster.state_bytes() + shared.refused_bytes <= options.quota_bytes) shared.refused_bytes = 0;
    // Only a reply tells a client that its local node is up to date again.
    if (cluster.tick(time) && root && !options.reaches_one_node())
        client::read_serializable(*root, "health", {.count_only = true}, {.url = cluster.own_endpoint()},
                                  [](const Result<GetResult>&) {});
    certificate_users.tick();
    for (const auto& retry : std::exchange(retries, {}))
        retry();
    for (Call* call : timed_calls)
        call->check_deadline(time);
    backlog.tick(time);
    for (Admission<Call>* each : {&admission, &json_calls})
        each->shed(time, [](Call& call) { call.finish(errors::too_many_requests); });
    std::erase_if(long_lived_calls, [](const std::weak_ptr<Call>& call) { return call.expired(); });
    for (const std::weak_ptr<Call>& long_lived : long_lived_calls)
        if (const auto call = long_lived.lock()) call->tick(time);
}

void Gateway::end_long_lived_calls() {
    is_stopping = true;
    for (const std::weak_ptr<Call>& long_lived : long_lived_calls)
        if (const auto call = long_lived.lock()) call->stop();
}

}  // namespace kvbus::etcd
