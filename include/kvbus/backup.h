// Backups: the state of a cluster at one revision, in one file.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>

#include <kvbus/types.h>

namespace kvbus {

// The summary of a backup, as `kvctl snapshot status` prints it.
struct BackupInfo {
    std::uint64_t hash = 0;  // covers the whole file, and so identifies the backup
    ClusterId cluster;
    std::string version;                // of the library that wrote the file
    std::chrono::milliseconds taken{};  // since 1970, by the clock of the machine that wrote the file
    Revision revision;                  // the last one in the backup
    Revision compacted;                 // the first one that can be read; none: nothing is compacted
    std::uint64_t keys = 0;
    std::uint64_t bytes = 0;       // of the file
    std::uint64_t state_hash = 0;  // as in a node's status
};

}  // namespace kvbus
