// The course of a migration. After any transient error it starts again from the state that kvbus has, which
// is also how a later process resumes.
#pragma once

#include "migration/options.h"

namespace kvbus::migration {

[[nodiscard]] Result<void> migrate(const Options& options);

}  // namespace kvbus::migration
