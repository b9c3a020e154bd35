// Validates and applies the steps of a live migration. check() changes nothing.
//
// Always true while a migration is in progress: no lease expires, and a lease whose TTL is not known yet has
// a TTL of 0 and at least one key.
#pragma once

#include <cstdint>

#include <kvbus/error.h>

#include "machine/migration/step.h"
#include "machine/writes.h"

namespace kvbus::machine {

// Errors: name_exists (the store is not empty, or is another migration's), name_not_found (another run has
// taken over), future_revision (the records do not continue the store), lease_not_found (a TTL is missing).
[[nodiscard]] Result<void> check(const Contents& contents, const Migration& migration,
                                 const MigrationStep& step);
void apply(Contents& contents, Migration& migration, const MigrationStep& step);

// Errors: permission_denied, for a change that would make the store differ from etcd.
[[nodiscard]] Result<void> check_during_migration(const Change& change);

[[nodiscard]] std::uint64_t hash_of(const Migration& migration);  // 0 if there never was one

}  // namespace kvbus::machine
