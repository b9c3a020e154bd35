// etcd's configuration file, by libyaml. Pure.
#pragma once

#include <string>
#include <string_view>

#include <kvbus/error.h>

#include "launcher/settings/settings.h"

namespace kvbus::launcher {

// Takes the bytes as any editor saves them. Errors: invalid_argument, with `path` and the line.
[[nodiscard]] Result<EtcdSettings> parse_yaml_settings(std::string_view bytes, const std::string& path);

}  // namespace kvbus::launcher
