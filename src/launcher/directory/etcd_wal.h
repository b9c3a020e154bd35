// The parts of etcd's write-ahead log format that kvbus-etcd needs. Pure; the bytes are not trusted.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "wire/addresses/peer_address.h"

namespace kvbus::launcher {

using MemberAddresses = std::map<std::string, wire::PeerAddress>;  // The keys are member names.

// The cluster that was passed to `etcdutl snapshot restore`.
struct RestoredCluster {
    std::uint64_t id = 0;  // It derives from the members and the token.
    std::string own_name;
    MemberAddresses members;
    std::string wal{};  // The other fields were decoded from these records.
};

// Returns nothing if the log is damaged, or has any record that a restore does not write.
[[nodiscard]] std::optional<RestoredCluster> restored_cluster_in(std::string_view wal);

// Returns a log without entries, which `etcdctl backup` needs.
[[nodiscard]] std::string empty_etcd_wal();

}  // namespace kvbus::launcher
