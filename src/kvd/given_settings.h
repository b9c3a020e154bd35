// The settings of kvd as they were written, and where: in a flag, a variable or a line of the file.
#pragma once

#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "kvd/config.h"

namespace kvbus::kvd {

struct FlagText {
    const char* name;
    std::string Flags::*value;  // null: a setting of etcd's API
    const char* help;
    bool is_switch = false;

    [[nodiscard]] bool is_api_setting() const { return value == nullptr; }
    [[nodiscard]] std::string& in(Flags& flags) const;
    [[nodiscard]] std::string in(const Flags& flags) const;
};
// All settings of a member, whether kvd or kvbus-etcd runs it.
[[nodiscard]] std::span<const FlagText> flag_texts();
[[nodiscard]] std::vector<std::string_view> flag_names();
[[nodiscard]] const FlagText* find_flag(std::string_view name);  // null: there is none
[[nodiscard]] bool changes_while_running(std::string_view name);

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
