#include "kvd/node_config.h"

#include <array>
#include <climits>
#include <memory>

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <sys/resource.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/random.h"
#include "base/secrets.h"
#include "kvd/api/api_settings.h"
#include "kvd/keys.h"
#include "kvd/running/rebuild.h"
#include "process/machine_memory.h"
#include "wire/auth.h"
#include "wire/limits.h"

namespace kvbus::kvd {
namespace {

constexpr Duration lone_wait_min = std::chrono::seconds{1}, bootstrap_wait_min = std::chrono::seconds{3};
constexpr Duration pacing_interval_max = std::chrono::milliseconds{5};

void add_process_figures(wire::NodeStatus& status, const Process& process) {
    const bus::LoopStats bus = process.bus.stats();
    rusage usage{};
    getrusage(RUSAGE_SELF, &usage);
    status.cpu_us = static_cast<std::uint64_t>(to_microseconds(process_cpu_time()));
    status.rss_peak_bytes = static_cast<std::uint64_t>(usage.ru_maxrss) << 10;
    status.wake_ups = static_cast<std::uint64_t>(usage.ru_nvcsw);
    status.bad_client_connections = bus.client_connections - bus.client_handshakes;
    status.bad_peer_connections = bus.peer_connections - bus.peer_handshakes;
    status.plain_connections = bus.plain_connections;
    status.frames_dropped = bus.client_frames_dropped + bus.peer_frames_dropped;
    status.peer_frames_dropped = bus.connected_peer_frames_dropped;
    for (wire::LinkStatus& link : status.links)
        link.send_failures = process.bus.send_failures(link.peer);
    status.state_rebuilds = rebuild_count();
    status.filesystem_warning = process.filesystem_warning;
    if (process.archive != nullptr)
        status.archive_lag_ms =
            static_cast<std::uint64_t>(to_milliseconds(process.archive->lag(monotonic_now())));
    status.loop_busy_permille = static_cast<std::uint64_t>(bus.busy_share * 1000);
    status.loop_busy_us = static_cast<std::uint64_t>(to_microseconds(bus.busy));
    status.client_connections = bus.open_client_connections;
    status.rss_bytes = resident_bytes();
    status.time_of_day_ms = static_cast<std::uint64_t>(time_of_day().count());
    status.archive_entries_lost = process.archive != nullptr ? process.archive->entries_lost() : 0;
    process.history.add_figures(status);
    process.disk.sync_meter().add_figures(monotonic_now(), status);
}

// The first IPv4 address that is not the loopback's.
std::string own_address() {
    ifaddrs* all = nullptr;
    if (getifaddrs(&all) != 0) return {};
    const std::unique_ptr<ifaddrs, void (*)(ifaddrs*)> freed(all, freeifaddrs);
    for (const ifaddrs* each = all; each != nullptr; each = each->ifa_next) {
        if (each->ifa_addr == nullptr || each->ifa_addr->sa_family != AF_INET) continue;
        if ((each->ifa_flags & IFF_LOOPBACK) != 0) continue;
        std::array<char, INET_ADDRSTRLEN> text{};
        const auto* address = reinterpret_cast<const sockaddr_in*>(each->ifa_addr);
        if (inet_ntop(AF_INET, &address->sin_addr, text.data(), text.size()) != nullptr) return text.data();
    }
    return {};
}

// Returns the host name, and an IP address that distinguishes cloned machines. Unknown parts are omitted.
std::string machine_name() {
    std::array<char, HOST_NAME_MAX + 1> name{};
    std::string text = gethostname(name.data(), name.size() - 1) == 0 ? name.data() : "";
    if (const std::string address = own_address(); !address.empty()) text += " (" + address + ")";
    if (text.size() > wire::limits::name_bytes_max) text.resize(wire::limits::name_bytes_max);
    return text;
}

// Other machines may take this one for a member of their cluster only if they can reach it.
Duration lone_wait(const Config& config) {
    const auto peer_url = wire::tcp_url_of(config.advertise_peer);
    return peer_url && wire::is_loopback(*peer_url) ? Duration{}
                                                    : std::max(lone_wait_min, config.election_timeout);
}

void apply_budget(const node::MemoryBudget& budget, node::Config& node) {
    constexpr std::uint64_t bytes_per_request = 512;  // bookkeeping overhead
    node.memory = budget;
    node.in_flight_bytes_max = node.watches_bytes_max = budget.requests;
    node.in_flight_requests_max = std::min(node.in_flight_requests_max, budget.requests / bytes_per_request);
    node.raft.log_window_bytes = budget.log_cache;
    node.raft.uncommitted_bytes_max = budget.uncommitted;
    node.raft.follower_window_bytes = std::min(node.raft.follower_window_bytes, budget.uncommitted);
}

// The URL has the host of the advertised client URL.
std::string plain_url(const Config& config) {
    auto url = wire::tcp_url_of(config.advertise_client);
    if (!url || !config.listen_plain) return "";
    url->port = config.listen_plain->port;
    return text_of(wire::is_loopback(*config.listen_plain) ? *config.listen_plain : *url);
}

}  // namespace

node::Config node_config(const Config& config, const wire::Identity& identity) {
    node::Config node;
    node.cluster = identity.cluster;
    node.self = identity.node;
    node.session = ClientId{random_seed()};
    node.founding_id = random_seed() | 1;
    node.name = config.name;
    node.client_url = config.advertise_client;
    node.peer_url = config.advertise_peer;
    node.advertised_peer = config.advertised_peer;
    node.token_lifetime = config.token_lifetime;
    node.machine_name = machine_name();
    node.moved = config.moved;
    node.lone_wait = lone_wait(config);
    node.bootstrap_wait = std::max(bootstrap_wait_min, config.election_timeout);
    if (config.listen_http) node.read_probe_interval = std::chrono::seconds{1};
    node.request_timeout = config.request_timeout;
    node.disk_free_bytes_min = config.disk_free_bytes_min;
    node.memory_limit_bytes = config.memory_limit_bytes;
    node.machine.history = config.history;
    node.history_age_min = config.history_age_min;
    apply_budget(config.memory, node);
    if (config.api) node.memory.range_reply = range_reply_beside_api(config.memory);
    node.snapshots = config.snapshots;
    node.request_bytes_max = config.request_bytes_max;
    node.txn_operations_max = config.txn_operations_max;
    node.held_level = config.held_level;
    node.leader_priority = config.leader_priority;
    node.preference_wait = std::max(node.preference_wait, 10 * config.election_timeout);
    node.keys = config.keys;
    if (config.api)
        node.member_rules = {
            .learners_max = config.api->learners_max,
            .needs_spare_vote = follows_etcd(config.form) && config.api->is_reconfiguration_strict};
    node.form = config.form;
    if (follows_etcd(config.form)) node.token_key = secret_random(wire::token_key_bytes);
    node.replaced_keys = config.replaced_keys;
    node.plain_url = plain_url(config);
    node.etcd_urls = config.advertise_etcd;
    node.audits_writes = config.audit == AuditLevel::writes;
    node.raft.self = identity.node;
    node.raft.heartbeat_interval = config.heartbeat_interval;
    node.raft.election_timeout_min = config.election_timeout;
    node.raft.election_timeout_max = 2 * config.election_timeout;
    node.raft.stall_min = 3 * config.heartbeat_interval;
    node.raft.pacing_interval = std::min(pacing_interval_max, config.heartbeat_interval / 10);
    node.raft.leader_timeout = config.leader_timeout;
    node.raft.campaigns_after_restart = true;
    node.raft.is_witness = config.is_witness;
    node.raft.seed = random_seed();
    return node;
}

node::Config node_config(const Config& config, const wire::Identity& identity, const Process& process) {
    node::Config node = node_config(config, identity);
    if (config.audit != AuditLevel::off)
        node.audit = [process](const node::AuditRecord& record) { process.audit.write(record); };
    node.add_process_figures = [process, is_open = !open_port_of(config).empty()](wire::NodeStatus& status) {
        add_process_figures(status, process);
        status.is_open_to_network = is_open;
    };
    if (process.archive != nullptr)
        node.archive = [process](const raft::Entry& entry, std::uint64_t state_hash) {
            process.archive->add(entry, state_hash);
        };
    process.history.connect(node, config);
    return node;
}

}  // namespace kvbus::kvd
