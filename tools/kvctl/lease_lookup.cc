#include "kvctl/lease_lookup.h"

#include <algorithm>

#include "kvctl/call_for_each.h"
#include "kvctl/parse_text.h"
#include "kvctl/text_forms.h"

namespace kvbus::kvctl {

std::vector<Result<LeaseStatus>> lease_statuses(Client& client, const std::vector<LeaseId>& leases) {
    return call_for_each<LeaseStatus>(leases, [&](LeaseId lease, Client::OnLeaseStatus done) {
        client.lease_status_async(lease, false, std::move(done));
    });
}

Result<LeaseTimes> granted_times(Client& client, std::vector<LeaseId> leases) {
    std::erase(leases, LeaseId{});
    std::ranges::sort(leases);
    leases.erase(std::unique(leases.begin(), leases.end()), leases.end());
    LeaseTimes times;
    for (const auto& status : lease_statuses(client, leases)) {
        if (status.ok()) {
            times[status->lease] = status->granted;
        } else if (status.error().code != Code::lease_not_found) {
            return status.error();
        }
    }
    return times;
}

LeaseId lease_meant(Client& client, LeaseId written) {
    constexpr std::uint64_t drawn_min =
        1'000'000'000;  // smaller ids are chosen by people, and may well both exist
    const LeaseId decimal{parse_decimal(hex_number(written.value)).value_or(0)};
    if (decimal.value < drawn_min) return written;
    const auto found = granted_times(client, {written, decimal});
    return found.ok() && !found->contains(written) && found->contains(decimal) ? decimal : written;
}

}  // namespace kvbus::kvctl
