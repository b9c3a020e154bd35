// Translates etcd's settings into those of a member and of its peer port. Its only I/O is to look up names.
#pragma once

#include <string>
#include <vector>

#include <kvbus/error.h>

#include "kvd/given_settings.h"
#include "launcher/directory/etcd_wal.h"
#include "launcher/peers/options.h"
#include "launcher/settings/settings.h"

namespace kvbus::launcher {

// The facts about the data directory that affect the plan.
struct DirectoryState {
    bool has_started_before = false;       // If so, the settings for the first start may be stale.
    bool is_restored = false;              // The data is from a backup, and no node has run on it yet.
    std::string former_name{};             // Empty if unknown.
    std::string former_peer_url{};         // The member's former URLs; empty if unknown.
    bool is_backup_of_one_member = false;  // False if unknown.
    std::optional<RestoredCluster> restored_cluster{};
};

struct Plan {
    kvd::GivenSettings member{{.form = MemberForm::kvbus_etcd}};  // The directories are not set yet.
    PeerOptions peers;
    std::string name;
    std::string peer_url;  // A list of URLs in etcd's syntax.
    bool forces_new_cluster = false;
    std::uint64_t revision_bump = 0;  // Only for a forced new cluster.
    Duration export_timeout{};        // Zero turns the export of member/snap/db off.
    std::vector<std::string> warnings;

    // Sets a field of `member.flags`, with the origin of etcd's setting of the same name.
    template <class T>
    void set(const EtcdSettings& settings, T& field, std::type_identity_t<T> value) {
        field = std::move(value);
        note_origin(settings, &field);
    }
    void note_origin(const EtcdSettings& settings, const void* field);
};

[[nodiscard]] std::string data_dir_of(const EtcdSettings& settings);

// Errors: invalid_argument, with the origin of the setting.
[[nodiscard]] Result<Plan> make_plan(const EtcdSettings& settings, const DirectoryState& directory_state);

}  // namespace kvbus::launcher
