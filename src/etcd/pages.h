// What is asked for by GET: version, health and metrics. Owned by the loop thread.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "etcd/gateway.h"
#include "etcd/http/page.h"
#include "etcd/version.h"

namespace kvbus::etcd {

// Answers a health check once its read has ended. Null: the page needs no read, and page_at() has it.
[[nodiscard]] std::shared_ptr<Receiver> begin_health_check(std::string_view path, std::string_view query,
                                                           Gateway& gateway, Responder& responder);

[[nodiscard]] std::optional<Page> page_at(std::string_view path, std::string_view query,
                                          const Gateway& gateway);

// NOSPACE, CORRUPT or SPLIT. etcd lacks the last, and its remedies for the other two would destroy data.
[[nodiscard]] std::string_view etcd_name_of(const Alarm& alarm);

}  // namespace kvbus::etcd
