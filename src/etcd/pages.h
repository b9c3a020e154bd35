// What is asked for by GET: version, health, and the metrics that dashboards for etcd begin with. None waits
// for the cluster. Owned by the loop thread.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "etcd/gateway.h"
#include "etcd/http/http.h"

namespace kvbus::etcd {

// Three numbers and nothing else. Clients choose their features by it.
constexpr std::string_view etcd_version = "3.6.0";

struct Page {
    int status = 200;
    Content content = Content::text;
    std::string body;
};

[[nodiscard]] std::optional<Page> page_at(std::string_view path, std::string_view query,
                                          const Gateway& gateway);

[[nodiscard]] std::string_view etcd_name_of(const Alarm& alarm);  // NOSPACE or CORRUPT

}  // namespace kvbus::etcd
