// Parses the listen and advertise URLs of etcd's API. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include <kvbus/error.h>

#include "wire/addresses/etcd_url.h"

namespace kvbus {

constexpr std::string_view default_etcd_url = "http://127.0.0.1:2379";

// http://HOST:PORT or https://HOST:PORT, one or several. Errors: invalid_argument, with `setting`.
[[nodiscard]] Result<std::vector<EtcdUrl>> parse_etcd_urls(std::string_view setting, std::string_view text);
// The same for a server, which also takes Unix sockets, port 0, and empty or repeated items. The error does
// not name the setting.
[[nodiscard]] Result<std::vector<EtcdUrl>> parse_server_urls(std::string_view text);

}  // namespace kvbus
