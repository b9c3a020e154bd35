// The pages /health, /livez and /readyz, with the checks and options of etcd 3.6. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "etcd/http/page.h"

namespace kvbus::etcd {

enum class HealthRead : std::uint8_t { none, serializable, linearizable };

struct Condition {
    std::vector<std::string_view> alarms{};  // of the own node, by etcd's names
    bool is_cut_off = false;                 // asking the nodes has failed
    bool hears_any_node = true;              // lately
    bool has_leader = true;
    bool is_learner = false;
    bool is_migrating = false;  // the client ports are closed
    // A learner serves everything, so beside a plain kvd only /readyz/non_learner asks for a voter.
    bool is_ready_as_learner = true;
    HealthRead failed_read = HealthRead::none;
};

// None for any other path.
[[nodiscard]] std::optional<Page> health_page(std::string_view path, std::string_view query,
                                              const Condition& condition);

// The read that has to succeed before the page may report success. A linearizable read proves a serializable
// one.
[[nodiscard]] HealthRead read_needed_by(std::string_view path, std::string_view query, Condition condition);

}  // namespace kvbus::etcd
