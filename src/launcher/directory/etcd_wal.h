// The little of etcd's write-ahead log that kvbus-etcd needs. Pure; the bytes are not trusted.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "wire/addresses/peer_address.h"

namespace kvbus::launcher {

using MemberAddresses = std::map<std::string, wire::PeerAddress>;  // by name

// What `etcdutl snapshot restore` was told.
struct RestoredCluster {
    std::uint64_t id = 0;  // derives from the members and the token
    std::string own_name;
    MemberAddresses members;
    std::string wal{};  // the records that say so
};

// Nothing if the log is damaged, or has any record that a restore does not write.
[[nodiscard]] std::optional<RestoredCluster> restored_cluster_in(std::string_view wal);

// A log without entries, for `etcdctl backup`.
[[nodiscard]] std::string empty_etcd_wal();

}  // namespace kvbus::launcher
