// Faults that acts have scheduled for single messages between nodes. One thread.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "node/ports.h"
#include "sim/act.h"

namespace kvbus::sim {

class Traps {
  public:
    struct Held {
        std::uint64_t number = 0;
        NodeId from, to;
        std::string frame;
        node::Lane lane = node::Lane::control;
    };

    // For the next Raft message of this kind on this link. `verb` is lose, repeat or hold.
    void set(Verb verb, NodeId from, NodeId to, std::string kind);
    // The verb of the first trap that fits the message. That trap is gone then.
    [[nodiscard]] std::optional<Verb> spring(NodeId from, NodeId to, std::string_view frame);

    void keep(Held message) { held_.push_back(std::move(message)); }
    // In the order in which they were sent. Traps on these links that would hold more are gone too.
    [[nodiscard]] std::vector<Held> release(const Links& links);

    void drop(std::uint64_t message) { dropped_.insert(message); }
    [[nodiscard]] bool is_dropped(std::uint64_t message) const { return dropped_.contains(message); }

    void clear() { traps_.clear(); }  // what is held stays lost

  private:
    struct Trap {
        Verb verb;
        NodeId from, to;
        std::string kind;
    };
    std::vector<Trap> traps_;
    std::vector<Held> held_;
    std::set<std::uint64_t> dropped_;
};

}  // namespace kvbus::sim
