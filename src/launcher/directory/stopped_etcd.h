// Decides whether the files of an etcd may be taken over: its cluster has no other member, and its database
// has every write of its log, as after a clean stop. Pure; the bytes are not trusted.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include <kvbus/error.h>

#include "launcher/directory/etcd_wal.h"

namespace kvbus::launcher {

struct WalSegment {
    std::string name;  // SEQUENCE-INDEX.wal, where INDEX is that of its first entry
    std::string_view bytes;
};

struct StoppedEtcd {
    std::string_view database;
    std::uint64_t applied = 0;       // The database's consistent index.
    std::string_view raft_snapshot;  // The newest file *.snap, or empty.
    std::vector<WalSegment> log;     // Sorted by name.
};

// Errors: unsupported, with a clause that says what is in the way; unavailable, if that names a remedy too.
[[nodiscard]] Result<RestoredCluster> check_stopped_etcd(const StoppedEtcd& files);

}  // namespace kvbus::launcher
