// Builds a state of the cluster from an off-site copy. One thread; downloads run ahead on others.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "kvctl/backup/backup_files.h"
#include "kvctl/offsite/repository.h"

namespace kvbus::kvctl::offsite {

// With neither, it is the newest state.
struct Target {
    std::optional<Moment> until{};
    Revision revision{};
};

// The flags of a command that reads a copy.
struct SourceFlags {
    std::string identity_file;  // The default is KVCTL_IDENTITY.
    Target target;
};
void add_identity_flag(CLI::App& app, SourceFlags& flags);
void add_target_flags(CLI::App& app, SourceFlags& flags);

// Never returns another state than the target's. An error names the missing or damaged object, and the
// latest moment that can be restored. Equal objects and targets give equal heads, on every host.
// The head's manifest has only its `meta`.
[[nodiscard]] Result<LoadedBackup> load_state(const std::string& url, const SourceFlags& flags);

// Replays the log from each base to the next one, or with a target only up to that.
[[nodiscard]] Finish verify_copy(const std::string& url, const SourceFlags& flags);

}  // namespace kvbus::kvctl::offsite
