// Brings the machine of a backup forward by the entries of an archive. One thread; the node may go on
// writing.
#pragma once

#include <chrono>
#include <filesystem>
#include <functional>
#include <optional>

#include <kvbus/error.h>

#include "machine/machine.h"
#include "raft/types.h"

namespace kvbus::storage {

struct ReplayOptions {
    std::filesystem::path dir;
    ClusterId cluster;
    raft::EntryId from;                                // the last entry in the machine
    std::optional<std::chrono::milliseconds> until{};  // the time of day of the last entry, at the latest
    Index through{};                                   // the last entry; none: no bound
    std::function<void(std::uint64_t entries)> progress = [](auto) {};
};

struct Replayed {
    raft::EntryId last;
    std::optional<std::chrono::milliseconds> written{};  // of `last`, if it was replayed
    bool is_at_end = true;                               // of the archive
    // By cluster time the next entry was made before `until`. The node wrote it later, as when it was down.
    bool may_lack_entries = false;
};

// Errors, with the file: name_not_found (no segment is of that cluster), compacted (entries are missing),
// wrong_cluster (the entries are of another past, or the node was of another cluster at that moment),
// damaged, unsupported, io.
[[nodiscard]] Result<Replayed> replay_archive(machine::Machine& machine, const ReplayOptions& options);

}  // namespace kvbus::storage
