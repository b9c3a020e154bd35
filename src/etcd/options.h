// What kvetcd is told: flags, and below them the section [etcd] of kvd's file. Both have etcd's names where
// etcd has the setting.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include <kvbus/error.h>

#include "base/log.h"
#include "base/time.h"
#include "config/etcd_urls.h"
#include "etcd/http/tls.h"
#include "wire/limits.h"
#include "wire/local/socket_directory.h"

namespace kvbus::etcd {

struct Options {
    std::vector<EtcdUrl> listen;
    std::vector<EtcdUrl> advertised;      // none: as the node tells the cluster
    std::vector<EtcdUrl> listen_metrics;  // for health and metrics alone
    bool has_anonymous_discovery = true;
    bool serves_json = true;
    bool is_reconfiguration_strict = true;  // a change of members may not risk the quorum
    bool awaits_migration = false;
    bool has_peer_tls = false;  // peer URLs are shown with https
    TlsOptions tls;
    std::vector<std::string> endpoints;       // of kvbus; the first is the node beside this kvetcd
    std::vector<std::string> root_endpoints;  // the same for the root client
    std::string gateway_key;                  // empty: the cluster has no keys
    std::string root_key;
    std::optional<wire::SocketDirectory> sockets;  // of kvbus-etcd, in place of those two files
    Duration progress_interval{};
    Duration election_timeout{};               // of the nodes
    std::optional<std::uint32_t> streams_max;  // of one connection, and of all calls by JSON together
    std::uint32_t learners_max = 0;
    std::size_t request_bytes_max = wire::limits::usual_request_bytes;
    std::uint64_t quota_bytes = 0;     // 0: none
    std::size_t reply_memory_max = 0;  // of all large replies
    LogLevel log_level = LogLevel::info;
    LogFormat log_format = LogFormat::text;

    [[nodiscard]] bool has_tls() const;
    [[nodiscard]] bool has_users() const { return sockets || !gateway_key.empty(); }
};

using Flags = std::map<std::string, std::string>;  // by their names without dashes

// Errors of both: invalid_argument, with the setting and the way out.
[[nodiscard]] Result<Flags> parse_flags(const std::vector<std::string>& words);
// Reads the file of --config, and looks for the gateway's key.
[[nodiscard]] Result<Options> options_from(const Flags& flags);

[[nodiscard]] std::string usage();

}  // namespace kvbus::etcd
