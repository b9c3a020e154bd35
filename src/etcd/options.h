// The settings of etcd's API. They have etcd's names where etcd has the setting.
#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <kvbus/error.h>

#include "base/log.h"
#include "base/time.h"
#include "config/typed_setting.h"
#include "etcd/http/tls.h"
#include "wire/limits.h"
#include "wire/member_form.h"
#include "wire/socket_directory.h"

namespace kvbus::etcd {

struct Options {
    std::vector<EtcdUrl> listen;
    std::vector<EtcdUrl> advertised;      // If it is empty, the URLs that the node has published apply.
    std::vector<EtcdUrl> listen_metrics;  // URLs that serve only health checks and metrics.
    bool has_anonymous_discovery = true;
    bool serves_json = true;
    bool is_reconfiguration_strict = true;  // A membership change must not risk the quorum.
    bool awaits_migration = false;
    bool has_peer_tls = false;  // Peer URLs are shown with https.
    TlsOptions tls;
    std::vector<std::string> endpoints;       // The first of these native endpoints is the local node.
    std::vector<std::string> root_endpoints;  // The root client uses these instead.
    std::string gateway_key;                  // Empty without authentication, and under kvbus-etcd.
    std::string root_key;
    MemberForm form = MemberForm::kvd;
    bool is_in_process = false;  // The node is in this process.
    std::uint32_t threads = 1;
    std::uint64_t retained_revisions = 0;  // A periodic compaction keeps this many; 0 disables it.
    Duration progress_interval{};
    Duration election_timeout{};
    std::optional<std::uint32_t> streams_max;  // Limit for each connection, and for all JSON calls together.
    std::uint32_t learners_max = 0;
    std::size_t request_bytes_max = wire::limits::usual_request_bytes;
    std::uint64_t quota_bytes = 0;     // 0 means no quota.
    std::size_t reply_memory_max = 0;  // Sorted ranges share it; 0 means automatic.
    LogLevel log_level = LogLevel::info;
    LogFormat log_format = LogFormat::text;

    [[nodiscard]] bool has_tls() const;
    [[nodiscard]] bool has_users() const { return follows_etcd(form) || !gateway_key.empty(); }
    [[nodiscard]] bool reaches_one_node() const { return follows_etcd(form) || is_in_process; }
};

// The settings before they are checked. One that is not set has its default.
struct Flags {
    setting::Urls listen_client_urls, advertise_client_urls, listen_metrics_urls;
    std::string cert_file, key_file, trusted_ca_file, client_crl_file, gateway_key, root_key, socket_dir;
    setting::List client_cert_allowed_hostname, cipher_suites, kvbus_endpoints;
    setting::TlsVersion tls_min_version, tls_max_version;
    setting::Switch auto_tls, client_cert_auth, peer_tls;
    setting::Switch enable_grpc_gateway, anonymous_discovery, strict_reconfig_check, await_migration;
    setting::Number max_concurrent_streams, max_learners, api_threads;
    setting::Size quota_backend_bytes, max_reply_memory, max_request_bytes;
    setting::Time watch_progress_notify_interval, election_timeout;
    setting::Level log_level;
    setting::Format log_format;
};

struct Setting {
    std::string_view name;
    std::optional<setting::Field<Flags>> field;  // None: only the command line of kvetcd reads the setting.
    std::string_view value;                      // Placeholder in the help; empty for a boolean flag.
    std::string_view help;
    bool is_flag_only = false;
    std::string_view default_value{};    // The value that check_options() takes if none is given.
    std::string_view derived_default{};  // In words, if the default is no fixed value.
};

[[nodiscard]] std::span<const Setting> setting_table();

// Returns the path of the systemd credential, or else of the key beside the configuration file, or "".
[[nodiscard]] std::string find_gateway_key(const std::filesystem::path& config);

// Fills in the defaults. Errors: invalid_argument, with the setting and the remedy.
[[nodiscard]] Result<Options> check_options(const Flags& flags);

}  // namespace kvbus::etcd
