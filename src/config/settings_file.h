// The TOML file of --config, which kvd and kvetcd share, as names and texts.
#pragma once

#include <map>
#include <optional>
#include <string>

#include <kvbus/error.h>

namespace kvbus {

struct FileSetting {
    Result<std::string> text;  // an error, with place and key, when it is no string, number or boolean
    std::string place;         // FILE:LINE
};
using Settings = std::map<std::string, FileSetting>;

struct SettingsFile {
    Settings node;                 // above all sections
    std::optional<Settings> etcd;  // the section [etcd]
};

// Errors, with the path and the line: io, invalid_argument.
[[nodiscard]] Result<SettingsFile> read_settings_file(const std::string& path);

// Empty when there is no such setting, or it is an error.
[[nodiscard]] std::string text_in(const Settings& settings, const std::string& key);

// Puts its origin before an error that begins with the name of a setting, with dashes or without.
constexpr const char* flag_origin = "flag";  // An error about a flag gets no prefix.
[[nodiscard]] Error located(Error error, const std::map<std::string, std::string>& origins);

}  // namespace kvbus
