// etcd's settings, from flags and ETCD_* variables or from a YAML file. Reading that file is the only I/O.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <kvbus/error.h>

#include "launcher/settings/values.h"
#include "wire/addresses/etcd_url.h"

namespace kvbus::launcher {

struct Setting {
    Value value;
    std::string origin;  // "--name", "ETCD_NAME" or "etcd.yml:3: name"
};

struct EtcdSettings {
    std::map<std::string, Setting, std::less<>> by_flag;  // Only auth-token may be empty.
    std::vector<std::string> warnings;
    bool wants_help = false;
    bool wants_version = false;

    // Errors: invalid_argument, with the origin.
    [[nodiscard]] Result<void> set(const Flag& flag, std::string_view value, const std::string& origin);

    [[nodiscard]] bool has(std::string_view flag) const { return by_flag.contains(flag); }
    // For a flag that is not set, these return `otherwise`, or else the table's default.
    [[nodiscard]] std::string text(std::string_view flag,
                                   std::optional<std::string_view> otherwise = {}) const;
    [[nodiscard]] std::int64_t number(std::string_view flag,
                                      std::optional<std::int64_t> otherwise = {}) const;
    [[nodiscard]] bool is_on(std::string_view flag) const { return number(flag) != 0; }
    [[nodiscard]] std::vector<std::string> items(std::string_view flag) const;  // Skips empty items.
    [[nodiscard]] Result<std::vector<EtcdUrl>> urls(std::string_view flag,
                                                    std::optional<std::string_view> otherwise = {}) const;
    // Returns the first of these flags that is set and not false, or "".
    [[nodiscard]] std::string_view first_given(std::initializer_list<std::string_view> flags) const;
    // The error's message begins with the flag's origin.
    [[nodiscard]] Error error(std::string_view flag, const std::string& message) const;
};

// `words` lacks the program's name. Errors: invalid_argument.
[[nodiscard]] Result<EtcdSettings> parse_command_line(const std::vector<std::string>& words);

// Adds the variables (NAME=VALUE), or takes the file instead, and refuses what the table refuses. Errors:
// invalid_argument, io.
[[nodiscard]] Result<EtcdSettings> complete_settings(EtcdSettings flags,
                                                     const std::vector<std::string>& environment);

// Returns one line for each group of given flags that has no effect.
[[nodiscard]] std::vector<std::string> notes_on_ignored_flags(const EtcdSettings& settings);

}  // namespace kvbus::launcher
