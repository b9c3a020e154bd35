#include "migration/preflight.h"

#include <fmt/format.h>

#include "base/log.h"
#include "bolt/etcd/survey.h"
#include "bolt/etcd/users.h"
#include "migration/members/kvbus_members.h"
#include "migration/members/parallel.h"
#include "migration/members/v2_keys.h"
#include "migration/users.h"

namespace kvbus::migration {
namespace {

// For the first run only. Later, a user that etcd lacks is one that etcd has deleted.
Result<void> check_no_own_users(const std::vector<AuthChange>& changes) {
    using enum AuthChangeKind;
    for (const AuthChange& change : changes) {
        if (change.kind == delete_user || change.kind == delete_role || change.kind == revoke_permission ||
            change.kind == revoke_role)
            return Error{Code::unsupported,
                         fmt::format("kvbus has its own {}, which the migration would change; delete "
                                     "it, and add it again after the cutover",
                                     change.name.empty() ? "role " + change.role : "user " + change.name)};
    }
    return {};
}

}  // namespace

Result<void> check_fit(const bolt::EtcdSnapshot& snapshot, Target& target, const wire::NodeStatus& status) {
    const Result<bolt::Survey> survey = bolt::survey_of(snapshot);
    if (!survey) return survey.error();
    const Result<AuthState> users = bolt::read_users(snapshot.file);
    if (!users) return users.error();
    log_info(fmt::format(
        "etcd is at revision {}: {} keys that take {} MiB, {} events of history, {} leases, {} users and "
        "{} roles; authentication is {}",
        survey->revision.value, survey->keys, (survey->memory_bytes + (1 << 20) - 1) >> 20, survey->events,
        snapshot.leases.size(), users->users.size(), users->roles.size(),
        users->is_enabled ? "on, so the cutover needs --stop-etcd" : "off"));
    if (survey->longest_value_bytes > target.value_bytes_max())
        return Error{Code::too_large,
                     fmt::format("etcd has a value of {} bytes, and kvbus takes {}; give each member of "
                                 "kvbus the max-request-bytes of etcd",
                                 survey->longest_value_bytes, target.value_bytes_max())};
    if (Result<void> fits = bolt::check_quota(*survey, status.memory_limit_bytes); !fits) return fits;
    const Result<std::vector<AuthChange>> changes = plan_users(target, *users);
    if (!changes) return changes.error();
    return status.migration() == machine::MigrationPhase::none ? check_no_own_users(*changes)
                                                               : Result<void>{};
}

Result<Clusters> check_clusters(const Options& options, Source& source, Target& target) {
    Result<EtcdMembers> etcd = EtcdMembers::find(options, source);
    if (!etcd) return etcd.error();
    std::vector<EtcdUrl> etcd_urls = etcd->urls();
    for (const Result<void>& checked :
         in_parallel(etcd_urls, [&](const EtcdUrl& url) { return check_no_v2_keys(url, options.tls); }))
        if (!checked) return checked.error();
    if (Result<void> ready = check_kvbus_members(options, target, etcd->voters()); !ready)
        return ready.error();
    Result<ClientUrls> urls = ClientUrls::of(options, target, source.cluster());
    const Result<void> available = urls ? urls->check_available(etcd_urls) : urls.error();
    if (!available) return available.error();
    return Clusters{std::move(*etcd), std::move(*urls)};
}

}  // namespace kvbus::migration
