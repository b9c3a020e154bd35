#include "kvd/api/hosted_api.h"

#include <algorithm>
#include <utility>

#include "admin/pages.h"
#include "base/check.h"
#include "base/clock.h"
#include "bus/local/local_port.h"
#include "client/key_files.h"
#include "kvd/api/api_settings.h"
#include "node/memory/governor.h"

namespace kvbus::kvd {
namespace {

constexpr Duration memory_update_interval = std::chrono::milliseconds{50};
constexpr Duration greeting_gap_max = std::chrono::seconds{2};  // Members greet each other every second.

// The API is the same caller as a stand-alone kvetcd with these settings.
Result<std::string> caller_key(const Config& config, std::string_view built_in, const std::string& key_file) {
    const Result<wire::KeyFile> file = key_file.empty() ? wire::KeyFile{} : client::read_key_file(key_file);
    if (!file) return file.error();
    return follows_etcd(config.form) ? std::string(built_in) : file->public_key;
}

client::PipeDialer dialer_of(const bus::Loop& bus, const std::string& key) {
    return
        [listener = bus.local_listener(), key](const std::string& /*url*/) { return listener->connect(key); };
}

etcd::RelayDialer relay_dialer_of(const bus::Loop& bus, const std::string& key) {
    return [listener = bus.local_listener(), key](const std::string& host, std::shared_ptr<Wake> reader) {
        return listener->connect(key, host, std::move(reader));
    };
}

}  // namespace

Result<HostedApi> HostedApi::start(const Config& config, etcd::Certificates certificates,
                                   const node::Node& node, const bus::Loop& bus,
                                   const admin::Published& published) {
    KV_CHECK(config.api, "the member has no settings for etcd's API");
    const auto gateway = caller_key(config, wire::gateway_socket, config.api->gateway_key);
    if (!gateway) return gateway.error();
    const auto root = caller_key(config, wire::root_socket, config.api->root_key);
    if (!root) return root.error();
    const etcd::NodeLink link{
        .as_gateway = dialer_of(bus, *gateway),
        .as_root = dialer_of(bus, *root),
        .relay_as_gateway = relay_dialer_of(bus, *gateway),
        .relay_as_root = relay_dialer_of(bus, *root),
        .metrics = [&published] { return admin::published_metrics(monotonic_now(), published); }};
    auto server = etcd::Server::start(*config.api, std::move(certificates), link,
                                      api_memory(config.memory, node.machine().memory_bytes()));
    if (!server) return server.error();
    return HostedApi(config, node, bus, std::move(*server));
}

void HostedApi::turn(Instant now) {
    using enum etcd::LeaderState;
    const node::WriteCredit credit = node_.write_credit(now);
    server_->shared().set_write_credit(credit.window, credit.memory);
    if (now >= next_memory_update_) {
        next_memory_update_ = now + memory_update_interval;
        const machine::Machine& machine = node_.machine();
        server_->set_memory(api_memory(
            config_.memory, machine.memory_bytes() + machine.held_bytes() + machine.retained_event_bytes(),
            node_.is_short_of_memory()));
    }
    const etcd::LeaderState before = leader_;
    if (node_.core().role().leader) {
        leader_ = known;
        next_quorum_check_ = never;
    } else if (leader_ == known || now >= next_quorum_check_) {
        leader_ = hears_quorum(now) ? in_election : cut_off;
        next_quorum_check_ = now + config_.heartbeat_interval;
    }
    if (leader_ != before) server_->note(leader_);
}

// A crash ends a connection at once, and a partition shows only as silence.
bool HostedApi::hears_quorum(Instant now) const {
    const wire::NodeStatus status = node_.status(now);
    const Duration silence_max = std::max(2 * config_.election_timeout, greeting_gap_max);
    const std::uint64_t own = status.is_learner ? 0 : 1;
    std::uint64_t voters = own, heard = 0;
    for (const PeerStatus& peer : status.peers) {
        if (peer.is_learner) continue;
        ++voters;
        if (std::cmp_less(peer.silence_ms, to_milliseconds(silence_max))) ++heard;
    }
    return own + std::min(heard, bus_.stats().peers_connected) > voters / 2;
}

}  // namespace kvbus::kvd
