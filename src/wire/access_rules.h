// What each method of the native protocol and of etcd's API needs of its caller while authentication is on. A
// method without a row is denied to everybody. Nodes enforce the table (node/callers.cc); a gateway reports
// who calls. Pure.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

#include "wire/client_frames.h"

namespace kvbus::wire {

enum class Need : std::uint8_t {
    denied,
    root,
    own_account,  // any user for its own account and roles; the role root for others
    keys,         // a user with permission for the keys, and for all keys of a lease (machine/permissions.h)
    discovery,    // any user; kvetcd also serves anonymous callers, unless anonymous-discovery is off
    nothing,
};

struct AccessRule {
    Need need = Need::denied;
    RequestType native = unknown_type;
    std::string_view etcd_method;
    std::string_view doing = "use this method";  // completes "may not"
};

inline constexpr AccessRule access_rules[] = {
    {Need::keys, RequestType::range, "KV/Range", "read keys"},
    {Need::keys, RequestType::put, "KV/Put", "write keys"},
    {Need::keys, RequestType::remove, "KV/DeleteRange", "delete keys"},
    {Need::keys, RequestType::txn, "KV/Txn", "run a transaction"},
    {Need::keys, RequestType::append, "", "write keys"},
    {Need::keys, RequestType::increment, "", "write keys"},
    {Need::keys, RequestType::usage, "", "read keys"},
    {Need::keys, RequestType::watch, "Watch/Watch", "watch keys"},
    {Need::keys, RequestType::hold_watches, "", "watch keys"},
    {Need::keys, RequestType::disk_history, "", "read the history of keys"},
    {Need::root, RequestType::erase_disk_history, "", "erase the history on disk"},
    {Need::root, RequestType::erase, "", "erase the history on disk"},
    {Need::root, RequestType::compact, "KV/Compact", "compact"},
    {Need::keys, RequestType::campaign, "Lock/Lock", "take a lock"},
    {Need::keys, {}, "Lock/Unlock", "release a lock"},
    {Need::keys, {}, "Election/Campaign", "take part in an election"},
    {Need::keys, {}, "Election/Proclaim", "take part in an election"},
    {Need::keys, {}, "Election/Resign", "take part in an election"},
    {Need::keys, {}, "Election/Leader", "observe an election"},
    {Need::keys, {}, "Election/Observe", "observe an election"},
    {Need::keys, RequestType::lease_grant, "Lease/LeaseGrant", "grant a lease"},
    {Need::keys, RequestType::lease_revoke, "Lease/LeaseRevoke", "revoke a lease"},
    {Need::keys, RequestType::lease_keep_alive, "Lease/LeaseKeepAlive", "renew a lease"},
    {Need::keys, RequestType::lease_status, "Lease/LeaseTimeToLive", "inspect a lease"},
    {Need::keys, RequestType::leases, "Lease/LeaseLeases", "list leases"},
    {Need::discovery, RequestType::members, "Cluster/MemberList", "list the members"},
    {Need::discovery, RequestType::status, "Maintenance/Status", "see the status"},
    {Need::discovery, RequestType::timeline, "", "see the times of revisions"},
    {Need::discovery, {}, "Maintenance/Alarm", "list alarms"},
    {Need::discovery, {}, "Auth/AuthStatus", "see whether authentication is on"},
    {Need::discovery, {}, "Native/Connect", "use the native protocol"},
    {Need::root, RequestType::member_change, "Cluster/MemberAdd", "change the members"},
    {Need::root, {}, "Cluster/MemberRemove", "change the members"},
    {Need::root, {}, "Cluster/MemberUpdate", "change the members"},
    {Need::root, {}, "Cluster/MemberPromote", "change the members"},
    {Need::root, {}, "Maintenance/MoveLeader", "transfer leadership"},
    {Need::root, {}, "Maintenance/Alarm:change", "change alarms"},
    {Need::root, RequestType::defragment, "Maintenance/Defragment", "defragment"},
    {Need::root, {}, "Maintenance/Hash", "hash the data"},
    {Need::root, {}, "Maintenance/HashKV", "hash the data"},
    {Need::root, {}, "Maintenance/Downgrade", "downgrade the cluster"},
    {Need::root, RequestType::snapshot, "Maintenance/Snapshot", "take a backup"},
    {Need::root, RequestType::snapshot_chunk, "", "take a backup"},
    {Need::root, RequestType::database, "", "take a backup"},
    {Need::root, RequestType::log, "", "take a backup"},
    {Need::root, RequestType::offsite, "", "take a backup"},
    {Need::root, RequestType::migrate, "", "migrate from etcd"},
    {Need::root, RequestType::connections, "", "see or close connections"},
    {Need::root, RequestType::settings, "", "see the settings"},
    {Need::nothing, RequestType::login, "Auth/Authenticate", "log in"},
    {Need::own_account, RequestType::auth, "Auth/UserGet", "see users"},
    {Need::own_account, {}, "Auth/RoleGet", "see roles"},
    {Need::own_account, RequestType::auth_change, "Auth/UserChangePassword", "change users, roles or keys"},
    {Need::root, {}, "Auth/UserList", "list users"},
    {Need::root, {}, "Auth/RoleList", "list roles"},
    {Need::root, {}, "Auth/AuthEnable", "switch authentication"},
    {Need::root, {}, "Auth/AuthDisable", "switch authentication"},
    {Need::root, {}, "Auth/UserAdd", "change users"},
    {Need::root, {}, "Auth/UserDelete", "change users"},
    {Need::root, {}, "Auth/UserGrantRole", "change users"},
    {Need::root, {}, "Auth/UserRevokeRole", "change users"},
    {Need::root, {}, "Auth/RoleAdd", "change roles"},
    {Need::root, {}, "Auth/RoleDelete", "change roles"},
    {Need::root, {}, "Auth/RoleGrantPermission", "change roles"},
    {Need::root, {}, "Auth/RoleRevokePermission", "change roles"},
    {Need::nothing, RequestType::addressee, "", ""},
    {Need::nothing, RequestType::bearer, "", ""},
    {Need::nothing, RequestType::cancel, "", ""},
    {Need::nothing, {}, "Health/Check", ""},
    {Need::nothing, {}, "Health/Watch", ""},
};

[[nodiscard]] constexpr AccessRule access_rule_of(std::string_view etcd_method) {
    for (const AccessRule& rule : access_rules)
        if (!etcd_method.empty() && rule.etcd_method == etcd_method) return rule;
    return {};
}

[[nodiscard]] inline const AccessRule& access_rule_of(RequestType type) {
    static constexpr auto by_type = [] {
        std::array<AccessRule, 256> rules{};
        for (const AccessRule& rule : access_rules)
            if (rule.native != unknown_type) rules[static_cast<std::size_t>(rule.native)] = rule;
        return rules;
    }();
    return by_type[static_cast<std::size_t>(type)];
}

}  // namespace kvbus::wire
