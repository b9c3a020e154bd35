// The kvd.toml that 'kvctl keys' writes for a node. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include <kvbus/error.h>

#include "wire/tcp_url.h"

namespace kvbus::kvctl {

struct NodePlace {
    std::string name;
    wire::TcpUrl client;
    wire::TcpUrl peer;  // the next port
};

// Each is NAME=HOST, or NAME=HOST:PORT. Errors: invalid_argument.
[[nodiscard]] Result<std::vector<NodePlace>> parse_node_places(const std::vector<std::string>& words);

// `membership` is the line that sets initial-cluster or join.
[[nodiscard]] std::string node_configuration(const NodePlace& node, const std::string& membership);

// "listen-client = …", and "advertise-client = …" where a node cannot listen on the host as it is named.
[[nodiscard]] std::string listening_lines(std::string_view port, const wire::TcpUrl& url);
[[nodiscard]] wire::TcpUrl listened_on(const wire::TcpUrl& url);

[[nodiscard]] std::string setting_line(std::string_view name, const std::string& value);

}  // namespace kvbus::kvctl
