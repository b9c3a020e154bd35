// Translates etcd's settings into what kvbus-etcd runs: the flags of kvd and kvetcd, and the tunnel. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include <kvbus/error.h>

#include "base/log.h"
#include "launcher/settings/settings.h"
#include "launcher/tunnel/options.h"

namespace kvbus::launcher {

// What the machine and the data directory contribute.
struct Circumstances {
    bool has_started_before = false;  // then the settings for the first start may be stale
    bool is_restored = false;         // from a backup, and not started yet
    std::string former_name{};        // empty: unknown
    std::string former_peer_url{};    // the address that the member had; empty: unknown
    std::uint64_t quota_max = 0;      // for which the memory suffices; 0: unknown
    bool tunes_history = false;       // a KVD_ variable sets the size of the history or of the state
};

struct Plan {
    std::vector<std::string> node_flags;  // without the directories
    std::vector<std::string> gateway_flags;
    TunnelOptions tunnel;
    std::string name;
    std::string peer_url;  // with http or https
    LogLevel log_level = LogLevel::info;
    std::vector<std::string> warnings;
};

[[nodiscard]] std::string data_dir_of(const EtcdSettings& settings);

// Errors: invalid_argument, with the origin of the setting.
[[nodiscard]] Result<Plan> make_plan(const EtcdSettings& settings, const Circumstances& circumstances);

}  // namespace kvbus::launcher
