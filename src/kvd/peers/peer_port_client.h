// A client of other members' peer ports, for a member of kvbus-etcd whose node does not run yet.
#pragma once

#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include <kvbus/client.h>

#include "kvd/config.h"

namespace kvbus::kvd {

// Needs Config::network. The URLs must be valid, and begin with tcp://.
[[nodiscard]] std::unique_ptr<Client> peer_port_client(const Config& config,
                                                       std::vector<std::string> peer_urls,
                                                       std::chrono::milliseconds timeout);

}  // namespace kvbus::kvd
