// The settings of a witness, and the checks that they fit the data directory.
#pragma once

#include "kvd/config.h"
#include "storage/log_store.h"

namespace kvbus::kvd {

// Returns the name of the witness among the founders, or "". Config::members must be set.
[[nodiscard]] Result<std::string> founding_witness_in(const Flags& flags, const Config& config);
// Turns off what needs data, so that a witness can share a configuration file with the members.
[[nodiscard]] Result<void> check_witness(Config& config);

// Errors: invalid_argument, if the directory of a witness is used for a member with data, or the reverse.
[[nodiscard]] Result<void> check_no_backup_at_witness(const Config& config);
[[nodiscard]] Result<void> check_role_of_directory(const Config& config,
                                                   const storage::LogStore::Opened& opened);
[[nodiscard]] bool belongs_to_witness(const storage::LogStore::Opened& opened);

}  // namespace kvbus::kvd
