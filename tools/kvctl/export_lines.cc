#include "kvctl/export_lines.h"

#include <algorithm>

#include "kvctl/key_lines.h"
#include "kvctl/lease_lookup.h"

namespace kvbus::kvctl {

Result<std::string> export_lines(Client& client, std::vector<KeyValue>& page, bool text,
                                 std::uint64_t& unleased) {
    std::vector<LeaseId> leases(page.size());
    std::ranges::transform(page, leases.begin(), &KeyValue::lease);
    const auto times = granted_times(client, std::move(leases));
    if (!times.ok()) return times.error();
    std::string lines;
    for (KeyValue& entry : page) {
        std::chrono::milliseconds lease_ttl{};
        if (entry.lease) {
            // A lease that has ended since gets the shortest time, so that its keys do not come back for
            // good.
            lease_ttl = times->contains(entry.lease) ? times->at(entry.lease) : std::chrono::milliseconds{1};
            if (!times->contains(entry.lease)) ++unleased;
            entry.ttl = {};
        }
        lines += key_line(entry, text, lease_ttl);
    }
    return lines;
}

}  // namespace kvbus::kvctl
