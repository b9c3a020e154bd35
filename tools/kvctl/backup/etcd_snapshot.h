// A snapshot of etcd 3 as a backup of kvbus. Pure, but for the time at which the backup is made.
#pragma once

#include <cstdint>
#include <functional>
#include <string_view>
#include <vector>

#include <kvbus/error.h>

#include "wire/backup.h"

namespace kvbus::kvctl {

struct ConvertedSnapshot {
    wire::BackupHead head;
    std::vector<wire::SnapshotChunk> chunks;
    bool had_hash = false;  // false: a copy of member/snap/db
    std::uint64_t leases = 0;
    std::uint64_t users = 0;  // that are left out: their passwords are hashed in another way
};

// Also takes the file member/snap/db of an etcd that is stopped. `progress` gets the number of records so
// far. Errors: damaged; unsupported (a key or a value is longer than kvbus takes).
[[nodiscard]] Result<ConvertedSnapshot> convert_etcd_snapshot(
    std::string_view bytes, const std::function<void(std::uint64_t)>& progress);

}  // namespace kvbus::kvctl
