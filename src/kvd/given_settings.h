// The settings of kvd as they were written, and where: in a flag, a variable or a line of the file.
#pragma once

#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "config/settings_file.h"
#include "kvd/config.h"

namespace kvbus::kvd {

struct FlagText {
    const char* name;
    std::variant<setting::Field<Flags>, setting::Field<etcd::Flags>> field;
    const char* help;

    [[nodiscard]] bool is_api_setting() const { return field.index() == 1; }
    [[nodiscard]] bool is_switch() const;
    [[nodiscard]] std::string text_in(const Flags& flags) const;
    void parse_into(Flags& flags, const std::string& text) const;

    // Calls `function` with this setting's value in each of `flags`.
    auto visit(auto function, auto&... flags) const {
        if (is_api_setting())
            return std::visit([&](auto member) { return function(flags.api.*member...); }, get<1>(field));
        return std::visit([&](auto member) { return function(flags.*member...); }, get<0>(field));
    }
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
