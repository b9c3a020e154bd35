// The settings of kvd as they were written, and where: in a flag, a variable or a line of the file.
#pragma once

#include <map>
#include <string>

#include "config/settings_file.h"
#include "kvd/config.h"
#include "kvd/settings/table.h"

namespace kvbus::kvd {

struct GivenSettings {
    Flags flags;
    std::map<std::string, std::string> origins{};  // as in NodeSetting::origin; defaults have no entry
};

// Adds the settings of the file, if any, below flags and variables in precedence. Errors name the line: io,
// invalid_argument.
[[nodiscard]] Result<GivenSettings> with_file(GivenSettings given, const std::string& path);

// Validates the settings. An error begins with the line or the variable that caused it.
[[nodiscard]] Result<Config> check(const GivenSettings& given);

}  // namespace kvbus::kvd
