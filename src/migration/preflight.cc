#include "migration/preflight.h"

#include <algorithm>
#include <unordered_map>

#include <fmt/format.h>

#include "base/log.h"
#include "bolt/etcd/users.h"
#include "machine/weights.h"
#include "migration/members/kvbus_members.h"
#include "migration/users.h"

namespace kvbus::migration {
namespace {

constexpr std::uint64_t quota_percent_warned = 80;
constexpr std::uint64_t quota_percent_max = 95;  // Above this, the alarm MEMORY would not clear.

struct Survey {
    Revision revision{1};
    std::uint64_t keys = 0;
    std::uint64_t memory_bytes = 0;  // It counts the live keys and the leases.
    std::uint64_t events = 0;
    std::size_t longest_value_bytes = 0;
};

Result<Survey> survey_of(const bolt::EtcdSnapshot& snapshot) {
    Survey survey;
    std::unordered_map<std::string_view, std::size_t> value_bytes;
    const Result<void> read = snapshot.for_each_record([&](std::uint64_t, const machine::Record& record) {
        survey.revision = std::max({survey.revision, snapshot.compacted, record.mod_revision});
        survey.longest_value_bytes = std::max(survey.longest_value_bytes, record.value.size());
        if (record.mod_revision > snapshot.compacted) ++survey.events;
        if (record.version == 0) value_bytes.erase(record.key);
        if (record.version != 0) value_bytes[record.key] = record.value.size();
        return Result<void>{};
    });
    if (!read) return read.error();
    survey.keys = value_bytes.size();
    survey.memory_bytes = snapshot.leases.size() * machine::weights::lease;
    for (const auto& [key, bytes] : value_bytes)
        survey.memory_bytes += key.size() + bytes + machine::weights::live_key;
    return survey;
}

// History does not count, since kvbus compacts it to stay within the quota.
Result<void> check_quota(std::uint64_t bytes, std::uint64_t quota) {
    if (quota == 0) return {};
    const std::uint64_t percent = (100 * bytes + quota - 1) / quota;
    const std::string share =
        fmt::format("kvbus has a quota of {} MiB, and etcd's keys and leases take {} % of it",
                    (quota + (1 << 19)) >> 20, percent);
    const std::string advice = "; raise quota-backend-bytes or memory-limit on all members";
    if (percent > quota_percent_max) return Error{Code::no_space, share + advice};
    if (percent > quota_percent_warned) {
        log_warn(share + advice);
    } else {
        log_info(share);
    }
    return {};
}

// This applies only to the first run. Later, a user that etcd lacks is one that etcd has deleted.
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
    const Result<Survey> survey = survey_of(snapshot);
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
    if (Result<void> fits = check_quota(survey->memory_bytes, status.memory_limit_bytes); !fits) return fits;
    const Result<std::vector<AuthChange>> changes = plan_users(target, *users);
    if (!changes) return changes.error();
    return status.migration() == machine::MigrationPhase::none ? check_no_own_users(*changes)
                                                               : Result<void>{};
}

Result<Clusters> check_clusters(const Options& options, Source& source, Target& target) {
    Result<EtcdMembers> etcd = EtcdMembers::find(options, source);
    if (!etcd) return etcd.error();
    if (Result<void> ready = check_kvbus_members(options, target, etcd->voters()); !ready)
        return ready.error();
    Result<ClientUrls> urls = ClientUrls::of(options, target, source.cluster());
    const Result<void> available = urls ? urls->check_available(etcd->urls()) : urls.error();
    if (!available) return available.error();
    return Clusters{std::move(*etcd), std::move(*urls)};
}

}  // namespace kvbus::migration
