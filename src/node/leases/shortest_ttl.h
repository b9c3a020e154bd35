// A lower bound on the TTLs that a leader's clock counts down. It says how long a commit may take before a
// renewal is at risk. It never rises within a term. Owned by the loop thread.
#pragma once

#include <variant>

#include "base/time.h"
#include "machine/machine.h"

namespace kvbus::node {

class ShortestTtl {
  public:
    [[nodiscard]] Duration value() const { return shortest_; }

    // The state does not have the TTLs of keys, only their deadlines.
    void note_existing(const machine::Machine& machine) {
        if (machine.has_key_deadlines()) shortest_ = {};
        for (const LeaseId lease : machine.leases())
            note(machine.lease(lease, false)->granted);
    }

    // `operation` is a machine::Change, or the body of a machine::Operation.
    template <class Variant>
    void note_proposed(const Variant& operation) {
        if (const auto* put = std::get_if<machine::Put>(&operation)) return note(put->ttl);
        if (const auto* txn = std::get_if<machine::Txn>(&operation)) {
            for (const auto* branch : {&txn->success, &txn->failure})
                for (const machine::Operation& each : *branch)
                    note_proposed(each.body);
        }
        if constexpr (std::is_same_v<Variant, machine::Change>) {
            if (const auto* grant = std::get_if<machine::LeaseGrant>(&operation)) note(grant->ttl);
        }
    }

  private:
    void note(std::chrono::milliseconds ttl) {
        if (ttl.count() > 0 && ttl.count() < to_milliseconds(shortest_)) shortest_ = ttl;
    }

    Duration shortest_ = std::chrono::hours{1};
};

}  // namespace kvbus::node
