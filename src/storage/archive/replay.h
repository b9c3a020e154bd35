// Replays an archive onto the state of a backup. One thread; the member may keep writing the archive.
#pragma once

#include <chrono>
#include <filesystem>
#include <functional>
#include <optional>

#include <kvbus/error.h>

#include "machine/machine.h"
#include "raft/types.h"
#include "wire/archive.h"

namespace kvbus::storage {

struct ReplayOptions {
    std::filesystem::path dir;
    ClusterId cluster;
    raft::EntryId from;                                // The state machine ends with this entry.
    std::optional<std::chrono::milliseconds> until{};  // No entry written after this wall time is replayed.
    Index through{};                                   // The replay ends with this entry, unless it is zero.
    std::function<void(std::uint64_t entries)> progress = [](auto) {};
};

struct Replayed {
    raft::EntryId last;
    std::optional<std::chrono::milliseconds> written{};  // Has the wall time of `last`, if it was replayed.
    bool is_at_end = true;                               // The replay has reached the end of the archive.
    // By cluster time the next entry was made before `until`. The node wrote it later, as when it was down.
    bool may_lack_entries = false;
};

// Applies one entry, at most up to `last_revision` unless that is zero. Errors: damaged, wrong_cluster (the
// state differs from the entry's hash).
[[nodiscard]] Result<void> replay_entry(machine::Machine& machine, const wire::ArchivedEntry& archived,
                                        Revision last_revision = {});

// Errors name the file: name_not_found (the cluster has no segment), compacted (entries are missing),
// wrong_cluster (the entries belong to another history or cluster), damaged, unsupported, io.
[[nodiscard]] Result<Replayed> replay_archive(machine::Machine& machine, const ReplayOptions& options);

}  // namespace kvbus::storage
