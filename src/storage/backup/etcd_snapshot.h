// A snapshot of etcd 3 as a backup of kvbus. Pure, but for the time at which the backup is made.
#pragma once

#include <cstdint>
#include <functional>
#include <string_view>

#include <kvbus/error.h>

#include "storage/backup/backup_stream.h"
#include "wire/backup.h"

namespace kvbus::storage {

struct ConvertedSnapshot {
    wire::BackupHead head;
    ImageSource image;      // reads the snapshot's bytes, which outlive it
    bool had_hash = false;  // false: a copy of member/snap/db
    std::uint64_t leases = 0;
    AuthState users{};
};

struct ConversionOptions {
    // `total` is 0 while it is not known.
    std::function<void(std::string_view what, std::uint64_t count, std::uint64_t total)> progress =
        [](auto...) {};
    // About the memory for the keys that are checked together. Above 0; the result does not depend on it.
    std::uint64_t partition_bytes = 256 << 20;
    bool with_users = true;
};

// Also takes the file member/snap/db of an etcd that is stopped.
// Errors: damaged; unsupported (kvbus cannot take a key, a value, a user or a role).
[[nodiscard]] Result<ConvertedSnapshot> convert_etcd_snapshot(std::string_view bytes,
                                                              const ConversionOptions& options = {});

}  // namespace kvbus::storage
