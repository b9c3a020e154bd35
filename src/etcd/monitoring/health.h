// The pages /health, /livez and /readyz, with the checks and options of etcd 3.6. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "etcd/http/http.h"

namespace kvbus::etcd {

enum class HealthRead : std::uint8_t { none, serializable, linearizable };

struct HealthState {
    std::vector<std::string_view> alarms{};  // The local node's alarms, under etcd's names.
    bool is_cut_off = false;                 // Polling the nodes has failed.
    bool reaches_any_node = true;
    bool has_leader = true;
    bool is_learner = false;
    bool is_witness = false;  // A witness has nothing to read, and is healthy if it can vote.
    bool is_blank_witness = false;
    bool is_stood_in_for = false;  // The cluster could not lose its leader now.
    bool has_witness = false;
    bool is_migrating = false;  // The client ports are closed.
    // A learner serves everything, so beside a plain kvd only /readyz/non_learner asks for a voter.
    bool is_ready_as_learner = true;
    HealthRead failed_read = HealthRead::none;
};

// Returns nothing for any other path.
[[nodiscard]] std::optional<Page> health_page(std::string_view path, std::string_view query,
                                              const HealthState& state);

// Returns the read that must succeed for the page to pass. A linearizable read proves a serializable one.
[[nodiscard]] HealthRead read_needed_by(std::string_view path, std::string_view query, HealthState state);

}  // namespace kvbus::etcd
