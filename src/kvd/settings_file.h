// The TOML file of --config, which kvd and kvetcd share, as names and texts.
#pragma once

#include <map>
#include <optional>
#include <string>

#include <kvbus/error.h>

namespace kvbus::kvd {

// A value that is no string, number or truth value is an error, which names the file and the key.
using Settings = std::map<std::string, Result<std::string>>;

struct SettingsFile {
    Settings node;                 // above all sections
    std::optional<Settings> etcd;  // the section [etcd]
};

// Errors, with the path and the line: io, invalid_argument.
[[nodiscard]] Result<SettingsFile> read_settings_file(const std::string& path);

// Empty when there is no such setting, or it is an error.
[[nodiscard]] std::string text_in(const Settings& settings, const std::string& key);

}  // namespace kvbus::kvd
