// Compares the keys of both clusters at kvbus's revision: values, revisions, versions and leases.
// Errors: damaged, which names the first difference; those of Source and Target.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "migration/source.h"
#include "migration/target.h"

namespace kvbus::migration {

[[nodiscard]] Result<void> compare_all_keys(Source& source, Target& target);
[[nodiscard]] Result<void> compare_keys(Source& source, Target& target, const std::set<std::string>& keys);
// Returns the number of keys.
[[nodiscard]] Result<std::uint64_t> compare_counts(Source& source, Target& target);

}  // namespace kvbus::migration
