// Gives kvbus the leases of etcd, with their TTLs. Events name only the ids of leases, and a lease without
// keys causes no event.
#pragma once

#include <cstddef>
#include <set>

#include "migration/source.h"
#include "migration/target.h"

namespace kvbus::migration {

class LeaseCopier {
  public:
    LeaseCopier(Source& source, Target& target) : source_(source), target_(target) {}

    // Asks for the TTL of new leases, and of `touched` ones, whose ids may have been granted again.
    [[nodiscard]] Result<void> copy(const std::set<LeaseId>& touched);
    // Call it after copy(), while etcd is fenced. Returns the number of leases. Errors: also damaged.
    [[nodiscard]] Result<std::size_t> compare();

  private:
    Source& source_;
    Target& target_;
    std::set<LeaseId> copied_;
};

}  // namespace kvbus::migration
