// The form of an endpoint: tcp://HOST:PORT, or ipc:///PATH for a Unix socket of kvbus-etcd.
#pragma once

#include <string_view>

#include <kvbus/error.h>

namespace kvbus::client {

[[nodiscard]] Result<void> validate_endpoint_url(std::string_view url, bool takes_etcd_urls = false);

}  // namespace kvbus::client
