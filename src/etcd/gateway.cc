#include "etcd/gateway.h"

#include <algorithm>
#include <utility>

#include "base/log.h"
#include "client/extensions.h"
#include "etcd/rpc/call.h"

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

// A copy, since a handler may destroy other calls.
std::vector<std::shared_ptr<Call>> long_lived_calls_of(Gateway& gateway) {
    std::vector<std::shared_ptr<Call>> open;
    for (Call* call : gateway.calls)
        if (call->is_long_lived()) open.push_back(call->shared_from_this());
    return open;
}

}  // namespace

Gateway::Gateway(SharedState& state, const NodeLink& link, Clock clock, std::optional<std::uint64_t> seed)
    : shared(state),
      now(std::move(clock)),
      node(link),
      admission(shared.quotas, call_timeout(options)),
      owned_client(client::make_hosted(client_options(options, options.gateway_key),
                                       {.has_own_thread = false,
                                        .dial = link.as_gateway,
                                        .seed = seed,
                                        .is_lossless = options.is_in_process})),
      root(root_client(options, {.has_own_thread = false,
                                 .dial = link.as_root,
                                 .seed = seed,
                                 .is_lossless = options.is_in_process})) {
    update_credit();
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
    if (admission.is_due()) return at_once;
    const bool awaits_shared_limit = admission.json_calls().waiting() > 0;
    Instant first = std::min(
        {tasks.deadline(), batcher.deadline(), renewals.deadline(), native_streams.deadline(now),
         awaits_shared_limit ? now() + shared_limit_pause : never, awaits_node ? now() + node_pause : never});
    for (const client::Driven* loop : client_loops)
        first = std::min(first, loop->deadline());
    return first;
}

void Gateway::receive(Instant time, const PollSet& polled) {
    iteration_began = time;
    for (client::Driven* loop : client_loops)
        tasks.deliver([&] { loop->receive(time, polled); });
    tasks.run(polled);
    native_streams.turn(polled);
}

// The calls of one loop iteration share a frame.
void Gateway::send(Instant time) {
    update_credit();
    admission.serve();
    json_calls.set(admission.json_calls().used().calls);
    for (const RenewalBatch::Send& renew : renewals.take_due(time))
        renew();
    awaits_node = false;
    const admission::Lane& writes = admission.lane(admission::Kind::write);
    const admission::Lane& reads = admission.lane(admission::Kind::read);
    if (batcher.should_flush(time, writes.waiting() + reads.waiting(),
                             writes.used().calls + reads.used().calls)) {
        admission.serve_calls(CallBatcher::cost_max(unread_by_node(), has_unread_input,
                                                    writes.arrived_cost() + reads.arrived_cost()));
        awaits_node = writes.is_due() || reads.is_due();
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

void Gateway::update_credit() {
    const std::size_t in_flight = shares.admitted / options.threads;
    const std::size_t json_of_others = shared.json_calls.used() - json_calls.amount();
    admission.set_credit({.writes = std::min<std::uint64_t>(in_flight, shared.write_credit),
                          .reads = in_flight,
                          .uploads = shares.held / Quota::scarce_divisor / options.threads,
                          .json_calls = shared.json_calls.capacity() -
                                        std::min(shared.json_calls.capacity(), json_of_others)});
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

void Gateway::tick(Instant time, std::uint64_t busy_permille) {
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
    recent_refusals = 0;
    admission.tick(time, busy_permille);
    shared.overload.note_busy(busy_permille);
    std::size_t queued = 0;
    for (Call* call : calls) {
        call->check_time(time);
        if (call->ticket().is_waiting()) ++queued;
    }
    for (const std::shared_ptr<Call>& call : long_lived_calls_of(*this))
        call->tick(time);
    queued_calls.set(queued);
    shared.overload.tick(time);
}

void Gateway::end_long_lived_calls() {
    is_stopping = true;
    for (const std::shared_ptr<Call>& call : long_lived_calls_of(*this))
        call->stop();
}

}  // namespace kvbus::etcd
