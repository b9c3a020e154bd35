// Translates etcd's settings into those of a member and of its peer port. Pure.
#pragma once

#include <string>
#include <vector>

#include <kvbus/error.h>

#include "base/log.h"
#include "kvd/given_settings.h"
#include "launcher/peers/options.h"
#include "launcher/settings/settings.h"

namespace kvbus::launcher {

// What the data directory contributes.
struct Circumstances {
    bool has_started_before = false;  // then the settings for the first start may be stale
    bool is_restored = false;         // from a backup, and not started yet
    std::string former_name{};        // empty: unknown
    std::string former_peer_url{};    // the address that the member had; empty: unknown
};

struct Plan {
    kvd::GivenSettings member{{.serve_etcd = "true", .is_kvbus_etcd = true}};  // without the directories
    PeerOptions peers;
    std::string name;
    std::string peer_url;  // with http or https
    LogLevel log_level = LogLevel::info;
    std::vector<std::string> warnings;
};

[[nodiscard]] std::string data_dir_of(const EtcdSettings& settings);

// Errors: invalid_argument, with the origin of the setting.
[[nodiscard]] Result<Plan> make_plan(const EtcdSettings& settings, const Circumstances& circumstances);

}  // namespace kvbus::launcher
