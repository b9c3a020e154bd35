// Runs a migration. After a transient error it resumes from the state in kvbus, just as a later process does.
#pragma once

#include "migration/options.h"

namespace kvbus::migration {

[[nodiscard]] Result<void> migrate(const Options& options);

}  // namespace kvbus::migration
