// The parts of etcd's write-ahead log format that kvbus-etcd needs. Pure; the bytes are not trusted.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "bolt/etcd/protobuf.h"
#include "wire/addresses/peer_address.h"

namespace kvbus::launcher {

constexpr std::string_view default_name = "default", default_peer_url = "http://localhost:2380";

using MemberAddresses = std::map<std::string, wire::PeerAddress>;  // The keys are member names.

enum WalRecordType : std::uint8_t {
    metadata_record = 1,
    entry_record,
    state_record,
    crc_record,
    snapshot_record
};

// Returns the size of the records of one file. Returns nothing if one is damaged, or `visit` returns false.
using VisitWalRecord = std::function<bool(WalRecordType, const bolt::ProtobufFields& data)>;
[[nodiscard]] std::optional<std::size_t> visit_wal(std::string_view wal, const VisitWalRecord& visit);

struct EtcdMember {
    std::uint64_t id = 0;
    std::string name;
    wire::PeerAddress address;
};
[[nodiscard]] std::optional<EtcdMember> member_in(std::string_view json);

// The cluster that was passed to `etcdutl snapshot restore`, or that of an etcd that is taken over.
struct RestoredCluster {
    std::uint64_t id = 0;  // Derived from the members and the token.
    std::string own_name;
    MemberAddresses members;
    std::string wal{};  // Of a restore: the other fields were decoded from these records.
};

// Returns nothing if the log is damaged, or has any record that a restore does not write.
[[nodiscard]] std::optional<RestoredCluster> restored_cluster_in(std::string_view wal);

// Returns a log without entries, which `etcdctl backup` needs.
[[nodiscard]] std::string empty_etcd_wal();

}  // namespace kvbus::launcher
