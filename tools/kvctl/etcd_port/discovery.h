// Finds client URLs in DNS SRV records, as etcdctl's --discovery-srv does. It waits for the name service.
#pragma once

#include <string>
#include <vector>

#include <kvbus/error.h>

namespace kvbus::kvctl {

struct Discovery {
    std::string domain{};    // If it is empty, nothing is looked up.
    std::string service{};   // --discovery-srv-name
    bool needs_tls = false;  // Only https counts, and the servers' certificates must name the domain.
};

// Errors: invalid_argument, if there is no such record.
[[nodiscard]] Result<std::vector<std::string>> discover_urls(const Discovery& discovery);

}  // namespace kvbus::kvctl
