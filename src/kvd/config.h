// What kvd is told: flags, KVD_… environment variables and a TOML file, in that order of precedence, checked
// and turned into values. Every name in it is a flag's name.
#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include <kvbus/error.h>
#include <kvbus/types.h>

#include "base/log.h"
#include "base/time.h"
#include "config/typed_setting.h"
#include "etcd/options.h"
#include "kvd/history/history_settings.h"
#include "machine/machine.h"
#include "node/auth/token_lifetime.h"
#include "node/node.h"
#include "wire/log_record.h"
#include "wire/socket_directory.h"
#include "wire/tcp_url.h"

namespace kvbus::bus {
class Network;
}

namespace kvbus::kvd {

constexpr Duration leader_timeout_default = std::chrono::milliseconds{350};

enum class AuditLevel : std::uint8_t { off, changes, writes };

struct Config {
    MemberForm form = MemberForm::kvd;
    std::string name;
    std::filesystem::path data_dir;
    wire::TcpUrl listen_client;
    wire::TcpUrl listen_peer;
    std::optional<wire::TcpUrl> listen_http;
    bool is_http_public = true;  // the status page and the metrics are served there
    std::optional<wire::TcpUrl> listen_plain;
    std::optional<wire::SocketDirectory> sockets;  // in place of the ports for clients and peers
    std::string key_file;                          // empty: there are no keys
    std::optional<wire::KeyFile> keys;
    bool requires_keys = false;
    std::string replaced_keys;
    AuditLevel audit = AuditLevel::changes;
    std::string audit_file;
    std::string advertise_client;
    std::string advertise_peer;
    std::string advertise_etcd;
    std::vector<Member> members;  // of --initial-cluster, sorted by name; ids derived from it
    ClusterId
        cluster;  // derived from --initial-cluster and --initial-cluster-token; a restored one has its own
    NodeId self;  // as derived; whoever the data directory belongs to already goes on
    std::vector<Member> moved;      // of --new-addresses, without ids
    bool is_founder = false;        // --initial-cluster was given, and must be what the data directory says
    std::vector<std::string> join;  // client URLs of the cluster to join; empty: none
    bool stays_learner = false;
    bool is_witness = false;
    NodeId founding_witness;                          // of --initial-witness
    std::vector<wire::Identity> possible_identities;  // of this member, with any --initial-witness
    std::uint64_t leader_priority = 0;
    Duration heartbeat_interval{};
    Duration election_timeout{};  // the shortest; the longest is twice that
    Duration leader_timeout{};    // zero: none
    Duration request_timeout{};
    std::uint64_t disk_free_bytes_min = 0;
    std::uint64_t memory_limit_bytes = 0;  // 0: none
    node::MemoryBudget memory;
    machine::HistoryLimits history;
    Duration history_age_min{};
    DiskHistorySettings disk_history;
    std::vector<std::string> warnings;  // about settings that are valid, but cannot have their effect
    node::SnapshotPolicy snapshots;
    std::filesystem::path archive_dir;  // empty: none
    Duration archive_age{};             // zero: no bound
    std::size_t request_bytes_max = 0;
    std::size_t txn_operations_max = 0;
    machine::Level held_level;  // none: it is not held
    int io_threads = 1;
    LogLevel log_level = LogLevel::info;
    LogFormat log_format = LogFormat::text;
    std::optional<etcd::Options> api;  // with --serve-etcd
    node::TokenLifetime token_lifetime;
    std::string advertised_peer;  // as in node::Config

    // kvbus-etcd sets these.
    bus::Network* network = nullptr;  // see BusOptions
    char* const* argv = nullptr;      // of main(), for running/rebuild.h

    // What an operator deletes to reset the member.
    [[nodiscard]] std::string directory_to_delete() const {
        return form == MemberForm::kvbus_etcd && data_dir.parent_path().filename() == "member"
                   ? data_dir.parent_path()
                   : data_dir;
    }
};

// As a flag takes them: "50ms", "5s"; "64MiB".
[[nodiscard]] std::string duration_text(Duration duration);
[[nodiscard]] std::string bytes_text(std::uint64_t bytes);

// The settings as they were written, before they are checked. Each default is defined here, or in the struct
// that its line names, and nowhere else.
struct Flags {
    std::string name = "n1";
    std::string data_dir;  // default: NAME.kvbus
    std::string listen_client = "tcp://127.0.0.1:4370";
    std::string listen_peer = "tcp://127.0.0.1:4371";
    std::string listen_http;  // HOST:PORT; default: none
    setting::Switch http_public = "false";
    std::string listen_plain;  // default: none
    std::string socket_dir;    // default: none
    std::string keys;          // default: kvd/keys.h
    setting::Switch require_keys = "false";
    std::string replace_keys;  // default: none
    std::string audit = "changes";
    std::string audit_file;        // default: the node's log
    std::string advertise_client;  // default: what it listens on
    std::string advertise_peer;
    setting::Urls advertise_etcd;      // default: by the file's section [etcd], or none
    setting::Members initial_cluster;  // default: this node alone
    setting::List join;                // URL[,URL…]; default: none
    setting::Members new_addresses;    // NAME=URL[,…]; default: none
    setting::Switch no_auto_promote = "false";
    setting::Switch witness = "false";
    std::string initial_witness;  // default: none
    setting::Number leader_priority = "0";
    setting::Number hold_level = "0";
    std::string initial_cluster_token = "kvbus";
    setting::Time heartbeat_interval = duration_text(raft::Config{}.heartbeat_interval);
    setting::Time election_timeout = duration_text(raft::Config{}.election_timeout_min);
    setting::Time leader_timeout;  // default: 350ms while the two above have their defaults, else none
    setting::Time request_timeout = duration_text(node::Config{}.request_timeout);
    setting::Size disk_free_min = bytes_text(node::Config{}.disk_free_bytes_min);
    std::string memory_budget = "100%";
    std::string memory_limit = "auto";
    std::string history_bytes = "auto";
    std::string history_min_age = "auto";
    setting::Number history_revisions = "0";
    setting::Time history_age = "0s";
    std::string disk_history = "auto";
    std::string disk_history_skip = "/registry/events/,/registry/leases/,/registry/masterleases/";
    setting::Size snapshot_log_bytes = bytes_text(node::SnapshotPolicy{}.log_bytes_min);
    setting::Number snapshot_log_percent = std::to_string(node::SnapshotPolicy{}.log_percent);
    setting::Size snapshot_log_kept = bytes_text(node::SnapshotPolicy{}.log_bytes_kept);
    std::string archive_dir;  // default: none
    setting::Time archive_age = "192h";
    setting::Size max_request_bytes = bytes_text(node::Config{}.request_bytes_max);
    setting::Number max_txn_ops = std::to_string(node::Config{}.txn_operations_max);
    setting::Number io_threads = "1";
    setting::Level log_level = "info";
    setting::Format log_format = "text";
    setting::Switch serve_etcd = "false";
    etcd::Flags api{};  // the settings of etcd's API

    // These have no flag.
    bool has_etcd_section = false;      // in the file
    MemberForm form = MemberForm::kvd;  // of the program; --socket-dir changes that of kvd
    std::uint64_t etcd_quota = 0;  // quota-backend-bytes of kvbus-etcd, which yields to the budget; 0: none
    std::uint64_t retained_revisions = 0;
    node::TokenLifetime token_lifetime{};
    std::string advertised_peer{};
};

// Errors, with the flag, what it was given and what it takes: invalid_argument; io, when it listens on a
// network interface that this machine does not have, or not yet.
[[nodiscard]] Result<Config> check(const Flags& flags);
// Divides the memory that the host or cgroup gives now. It is a part of check().
[[nodiscard]] Result<void> check_budget(const Flags& flags, Config& config);

// Refuses to create a directory whose name is a slip: it begins with a ~ or $ that no shell has expanded, or
// has a line end in it. A directory that exists is accepted, since it may hold data.
[[nodiscard]] Result<void> check_directory(const std::string& flag, const std::string& path);

// A size, or "75%" of what the machine gives; 0 is none, as is a part of what the system does not tell.
[[nodiscard]] Result<std::uint64_t> parse_memory_limit(const std::string& text,
                                                       std::optional<std::uint64_t> machine_memory);

}  // namespace kvbus::kvd
