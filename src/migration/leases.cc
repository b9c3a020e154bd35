#include "migration/leases.h"

#include <algorithm>
#include <vector>

#include <fmt/format.h>

#include "wire/limits.h"

namespace kvbus::migration {

Result<void> LeaseCopier::copy(const std::set<LeaseId>& touched) {
    const Result<LeaseList> present = target_.client().leases();
    if (!present) return as_kvbus_error(present.error());
    const auto listed = source_.call<pb::LeasesReply>("Lease/LeaseLeases", pb::Empty());
    if (!listed) return listed.error();

    std::set<LeaseId> live;
    std::vector<std::string> requests;
    for (const pb::Lease& lease : listed->leases()) {
        const LeaseId id(lease.id());
        live.insert(id);
        if (!copied_.contains(id) || touched.contains(id)) requests.push_back(lease.SerializeAsString());
    }
    const auto answers = source_.call_all<pb::LeaseReply>("Lease/LeaseTimeToLive", requests);
    if (!answers) return answers.error();

    std::vector<machine::MigratedLease> changes;
    for (const pb::LeaseReply& answer : *answers) {
        const std::chrono::seconds ttl{std::min(answer.grantedttl(), wire::limits::ttl_ms_max / 1000)};
        if (ttl.count() > 0) changes.push_back({LeaseId(answer.id()), ttl});
        if (ttl.count() <= 0) live.erase(LeaseId(answer.id()));  // The lease has ended meanwhile.
    }
    for (const LeaseId id : present->leases)
        if (!live.contains(id)) changes.push_back({id, {}});
    copied_ = std::move(live);
    return target_.set_leases(changes);
}

Result<std::size_t> LeaseCopier::compare() {
    const Result<LeaseList> present = target_.client().leases();
    if (!present) return as_kvbus_error(present.error());
    if (std::ranges::equal(present->leases, copied_)) return copied_.size();
    const auto unknown =
        std::ranges::find_if(present->leases, [&](LeaseId id) { return !copied_.contains(id); });
    if (unknown == present->leases.end()) return Error{Code::damaged, "kvbus lacks a lease of etcd"};
    return Error{Code::damaged,
                 fmt::format("keys in etcd are attached to lease {:x}, which etcd does not have; put "
                             "them again without a lease, or delete them",
                             unknown->value)};
}

}  // namespace kvbus::migration
