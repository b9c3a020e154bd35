// Converts a snapshot of etcd 3 to a backup of kvbus. Pure, except for the backup's timestamp.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include <kvbus/error.h>

#include "storage/backup/backup_stream.h"
#include "wire/backup.h"

namespace kvbus::storage {

struct ConvertedSnapshot {
    wire::BackupHead head;
    ImageSource image;      // Reads the snapshot's bytes, which must outlive it.
    bool had_hash = false;  // A copy of member/snap/db has no hash.
    std::uint64_t leases = 0;
    AuthState users{};
    std::string warning{};  // What was repaired; empty if nothing was.
};

struct ConversionOptions {
    // `total` is 0 while it is not known.
    std::function<void(std::string_view what, std::uint64_t count, std::uint64_t total)> progress =
        [](auto...) {};
    // Roughly bounds the memory for checking keys. It must be positive, and does not affect the result.
    std::uint64_t partition_bytes = 256 << 20;
    bool with_users = true;
    // Without this, the manifest has only its `meta`, and nothing may write the file meanwhile. That saves
    // three passes, and is enough for storage::restore().
    bool measures = true;
};

// Also takes the file member/snap/db of an etcd that is stopped.
// Errors: damaged; unsupported (kvbus cannot take a key, a value, a user or a role).
[[nodiscard]] Result<ConvertedSnapshot> convert_etcd_snapshot(std::string_view bytes,
                                                              const ConversionOptions& options = {});

}  // namespace kvbus::storage
