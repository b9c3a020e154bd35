#include "kvbench/leases.h"

#include <array>
#include <cinttypes>
#include <cstdio>
#include <utility>

#include "base/random.h"

namespace kvbus::bench {

std::string unique_prefix(const std::string& parent) {
    std::array<char, 17> digits{};
    std::snprintf(digits.data(), digits.size(), "%016" PRIx64, random_seed());
    return parent + digits.data() + "/";
}

Result<Revision> Leases::grant(std::uint32_t count) {
    Revision revision;
    for (std::uint32_t i = 0; i < count; ++i) {
        const auto granted = client_.grant_lease(ttl);
        if (!granted.ok()) return granted.error();
        ids_.push_back(granted->lease);
        keep_alives_.emplace_back(client_, granted->lease, granted->ttl);
        revision = granted->header.revision;
    }
    return revision;
}

Result<void> Leases::revoke() {
    keep_alives_.clear();
    for (const LeaseId lease : std::exchange(ids_, {})) {
        const auto revoked = client_.revoke_lease(lease);
        if (!revoked.ok() && revoked.error().code != Code::lease_not_found) return revoked.error();
    }
    return {};
}

}  // namespace kvbus::bench
