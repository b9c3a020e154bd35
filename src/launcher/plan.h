// Translates etcd's settings into those of a member and of its peer port. Its only I/O is to look up names.
#pragma once

#include <string>
#include <vector>

#include <kvbus/error.h>

#include "base/log.h"
#include "kvd/given_settings.h"
#include "launcher/directory/etcd_wal.h"
#include "launcher/peers/options.h"
#include "launcher/settings/settings.h"

namespace kvbus::launcher {

constexpr std::string_view usual_name = "default";

// What the data directory contributes.
struct Circumstances {
    bool has_started_before = false;       // then the settings for the first start may be stale
    bool is_restored = false;              // from a backup, and not started yet
    std::string former_name{};             // empty: unknown
    std::string former_peer_url{};         // the URLs that the member had; empty: unknown
    bool is_backup_of_one_member = false;  // false: of several, or unknown
    std::optional<RestoredCluster> restored_cluster{};
};

struct Plan {
    kvd::GivenSettings member{{.serve_etcd = "true", .is_kvbus_etcd = true}};  // without the directories
    PeerOptions peers;
    std::string name;
    std::string peer_url;  // etcd's URLs
    LogLevel log_level = LogLevel::info;
    std::vector<std::string> warnings;

    // Gives one of kvd's flags a value, with the origin of etcd's setting of that name.
    void set(const EtcdSettings& settings, std::string_view flag, const std::string& value);
};

[[nodiscard]] std::string data_dir_of(const EtcdSettings& settings);

// Errors: invalid_argument, with the origin of the setting.
[[nodiscard]] Result<Plan> make_plan(const EtcdSettings& settings, const Circumstances& circumstances);

}  // namespace kvbus::launcher
