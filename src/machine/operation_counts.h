// What a machine has done since it was built. No outcome, hash or image depends on it. Plain data.
#pragma once

#include <cstdint>

namespace kvbus::machine {

struct OperationCounts {
    std::uint64_t puts = 0;  // Both counts include the operations of transactions.
    std::uint64_t deletes = 0;
    std::uint64_t transactions = 0;
    std::uint64_t expired_leases = 0;
};

}  // namespace kvbus::machine
