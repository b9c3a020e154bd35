// The pages that are served by GET: version, health and metrics. Owned by the loop thread.
#pragma once

#include <optional>
#include <string_view>

#include "etcd/gateway.h"
#include "etcd/http/http.h"
#include "etcd/version.h"

namespace kvbus::etcd {

// Answers a health check after its read. Returns null if the page needs no read; page_at() then serves it.
[[nodiscard]] std::shared_ptr<Receiver> begin_health_check(std::string_view path, std::string_view query,
                                                           Gateway& gateway, Responder& responder);

[[nodiscard]] std::optional<Page> page_at(std::string_view path, std::string_view query,
                                          const Gateway& gateway);

[[nodiscard]] std::string metrics_page(const Gateway& gateway);  // monitoring/metrics.cc

// Returns NOSPACE, CORRUPT or SPLIT. etcd lacks SPLIT, and its remedies for the others would destroy data.
[[nodiscard]] std::string_view etcd_name_of(const Alarm& alarm);

}  // namespace kvbus::etcd
