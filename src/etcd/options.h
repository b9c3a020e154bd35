// The settings of etcd's API. They have etcd's names where etcd has the setting.
#pragma once

#include <cstdint>
#include <filesystem>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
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
    bool is_kvbus_etcd = false;  // The node's built-in callers take the place of those two files.
    bool is_in_process = false;  // The node is in this process.
    std::uint32_t threads = 1;
    std::uint64_t retained_revisions = 0;  // by RevisionCompactor; 0: all
    std::string scratch_dir;               // for snapshots, if the system has no temporary directory
    Duration progress_interval{};
    Duration election_timeout{};               // of the nodes
    std::optional<std::uint32_t> streams_max;  // of one connection, and of all calls by JSON together
    std::uint32_t learners_max = 0;
    std::size_t request_bytes_max = wire::limits::usual_request_bytes;
    std::uint64_t quota_bytes = 0;     // 0: none
    std::size_t reply_memory_max = 0;  // of all large replies; 0: automatic
    LogLevel log_level = LogLevel::info;
    LogFormat log_format = LogFormat::text;

    [[nodiscard]] bool has_tls() const;
    [[nodiscard]] bool has_users() const { return is_kvbus_etcd || !gateway_key.empty(); }
    [[nodiscard]] bool reaches_one_node() const { return is_kvbus_etcd || is_in_process; }
};

using Flags = std::map<std::string, std::string>;  // by their names without dashes

struct Setting {
    std::string_view name;
    std::string_view value;  // empty: a switch
    std::string_view help;
    bool is_flag_only = false;
};

[[nodiscard]] std::span<const Setting> setting_table();

// The systemd credential, or the file beside the configuration file; empty if there is neither.
[[nodiscard]] std::string find_gateway_key(const std::filesystem::path& config);

// Fills in the defaults. Errors: invalid_argument, with the setting and the way out.
[[nodiscard]] Result<Options> check_options(Flags flags);

}  // namespace kvbus::etcd
