#include "migration/cutover.h"

#include <fmt/format.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/log.h"
#include "bolt/etcd/users.h"
#include "migration/comparison.h"
#include "migration/fence.h"
#include "migration/leases.h"
#include "migration/members/kvbus_members.h"
#include "migration/preflight.h"
#include "migration/snapshot/download.h"
#include "migration/stopping.h"
#include "migration/users.h"
#include "process/interruption.h"

namespace kvbus::migration {
namespace {

// The round under the fence has less to do than the one before it, which must have taken at most this long,
// plus the round trips that even a small round needs.
constexpr Duration last_round_max = std::chrono::seconds{1};
constexpr int round_trips_per_round = 6;
constexpr int rounds_max = 30;
// etcd may first need up to two election timeouts, each of a second or ten round trips, to elect a leader.
constexpr int lift_attempts = 5;
constexpr Duration lift_pause = std::chrono::seconds{1};
constexpr int round_trips_per_lift_pause = 6;

// The result changes with each change of users or roles. etcd 3.4 does not report it.
Result<std::uint64_t> auth_revision_of(Source& source) {
    const auto status = source.call<pb::AuthStatusReply>("Auth/AuthStatus", pb::Empty());
    if (status) return status->authrevision() * 2 + (status->enabled() ? 1 : 0);
    return status.error().code == Code::unsupported ? Result<std::uint64_t>(0) : status.error();
}

// Only a snapshot has the passwords.
Result<AuthState> users_of(Source& source) {
    const auto users = source.call<pb::UsersReply>("Auth/UserList", pb::Empty());
    if (!users) return users.error();
    const auto roles = source.call<pb::RolesReply>("Auth/RoleList", pb::Empty());
    if (!roles) return roles.error();
    if (users->users().empty() && roles->roles().empty()) return AuthState{};
    const Result<Snapshot> snapshot = download_snapshot(source);
    if (!snapshot) return snapshot.error();
    return bolt::read_users(snapshot->contents.file);
}

class Cutover {
  public:
    Cutover(const Options& options, Source& source, Target& target, Follower& follower)
        : options_(options), source_(source), target_(target), follower_(follower) {}

    Result<void> run() {
        if (Result<void> prepared = prepare(); !prepared) return prepared;
        Result<Clusters> clusters = check_clusters(options_, source_, target_);
        if (!clusters) return clusters.error();
        EtcdMembers& etcd = clusters->etcd;
        if (Result<void> converged = converge(); !converged) return converged;

        log_info("blocking writes in etcd; if this command is killed now, run it again");
        const Instant fenced = monotonic_now();
        Result<void> done = raise_fence(source_, fence_);
        if (done) done = verify();
        if (done) done = etcd.check_unchanged(source_);
        if (done) done = recheck_kvbus_members(options_, target_, etcd.voters());
        // etcd's graceful shutdown would wait for these connections.
        follower_.close();
        source_.connection().close();
        if (done) done = stop_.await(etcd, target_.revision());
        if (!done) return undo(done.error(), etcd);
        KV_CHECK(stop_.has_begun(), "kvbus would open beside a running etcd");
        if (Result<void> opened = open_kvbus(options_, target_, source_.cluster()); !opened) return opened;
        done = clusters->kvbus_urls.await_kvbus();
        if (!done) return conclude(done);
        log_info(fmt::format("writes were blocked for {} ms", to_milliseconds(monotonic_now() - fenced)));
        stop_.await_command();
        done = etcd.check_not_restarted();
        return conclude(done ? clusters->kvbus_urls.await_kvbus() : done);  // The command may have run long.
    }

  private:
    // All that takes time in proportion to the data happens while etcd serves.
    Result<void> prepare() {
        const Result<std::uint64_t> auth_revision = auth_revision_of(source_);
        if (!auth_revision) return auth_revision.error();
        auth_revision_ = *auth_revision;
        const Result<AuthState> users = users_of(source_);
        if (!users) return users.error();
        if (users->is_enabled && options_.stop_command.empty())
            return Error{
                Code::invalid_argument,
                "etcd has authentication on, so the cutover needs --stop-etcd: while its writes are blocked, "
                "etcd 3.5 lets any client change users, and that time must be short"};
        Result<void> done = copy_users(target_, *users);
        if (done) done = catch_up();
        if (!done) return done;
        log_info(fmt::format("comparing all keys at revision {}", target_.revision().value));
        (void)follower_.take_touched();
        done = compare_all_keys(source_, target_);
        return done ? compare_changes() : done;  // Also copies the leases, which count towards the quota.
    }

    Result<void> measure_round_trip() {
        const Instant begun = monotonic_now();
        const Result<Revision> read = source_.revision();
        Result<void> written = read ? target_.keep_following() : read.error();
        round_trip_ = std::min<Duration>(round_trip_, monotonic_now() - begun);
        return written;
    }

    Result<void> converge() {
        for (int round = 0; round < rounds_max; ++round) {
            if (Result<void> measured = measure_round_trip(); !measured) return measured;
            const Instant begun = monotonic_now();
            if (Result<void> done = compare_changes(); !done) return done;
            if (monotonic_now() - begun > last_round_max + round_trips_per_round * round_trip_) continue;
            Result<void> same = check_users();
            if (!same && same.error().code == Code::compare_failed)
                return Error{Code::unavailable, same.error().message};
            return same;
        }
        return Error{Code::internal, "etcd changes too fast for a short cutover; try again under less load"};
    }

    Result<void> catch_up() {
        const Result<Revision> revision = source_.revision();
        return revision ? follower_.catch_up(*revision) : revision.error();
    }

    Result<void> compare_changes() {
        if (Result<void> caught_up = catch_up(); !caught_up) return caught_up;
        const Touched touched = follower_.take_touched();
        if (Result<void> copied = leases_.copy(touched.leases); !copied) return copied;
        return compare_keys(source_, target_, touched.keys);
    }

    Result<void> check_users() {
        const Result<std::uint64_t> now = auth_revision_of(source_);
        if (!now) return now.error();
        if (*now == auth_revision_) return {};
        return Error{Code::compare_failed, "etcd's users or roles have changed during the cutover"};
    }

    Result<void> verify() {
        if (Result<void> same = compare_changes(); !same) return same;
        const Result<std::uint64_t> keys = compare_counts(source_, target_);
        if (!keys) return keys.error();
        const Result<std::size_t> leases = leases_.compare();
        if (!leases) return leases.error();
        Result<void> done = check_users();
        if (done) done = check_writes_are_blocked(source_);
        if (!done) return done;
        const Result<Revision> revision = source_.revision();
        if (!revision) return revision.error();
        if (*revision != target_.revision())
            return Error{Code::compare_failed,
                         "etcd has taken a write during the cutover; does a job disarm its alarms?"};
        if (done = target_.verify(); !done) return done;
        log_info(fmt::format("etcd and kvbus are equal at revision {}: {} keys and {} leases",
                             revision->value, *keys, *leases));
        return {};
    }

    // The copy must not count as verified once etcd takes writes, and may while etcd cannot be reached.
    Error undo(const Error& cause, const EtcdMembers& etcd) {
        stop_.cancel_command();
        log_warn(cause.message + "; undoing the cutover");
        Options of_all_members = options_;
        if (!etcd.urls().empty()) of_all_members.from = etcd.urls();
        for (int attempt = 0; attempt < lift_attempts; ++attempt) {
            Result<Source> source = Source::connect(of_all_members, attempt);
            if (source && source->cluster() == source_.cluster()) {
                (void)target_.keep_following();
                if (lift_fence(*source, fence_)) return undone(cause, *source);
            }
            log_warn(fmt::format("attempt {} of {} to unblock etcd has failed{}", attempt + 1, lift_attempts,
                                 source ? "" : ": " + source.error().message));
            (void)pause_for(lift_pause + round_trips_per_lift_pause * round_trip_);
        }
        return {Code::internal, fmt::format("{}. Neither side takes writes now. {}. To stay with etcd, start "
                                            "it and run 'etcdctl alarm disarm' as its user root",
                                            cause.message, advice_while_both_closed)};
    }

    Error undone(const Error& cause, Source& source) const {
        if (const auto now = auth_revision_of(source); now && *now != auth_revision_)
            log_warn(
                "etcd's users or roles were changed while it checked no permission for that; review them");
        // A member that is shutting down still votes, so a lifted fence does not prove a remaining quorum.
        if (stop_.has_begun())
            return {Code::internal, cause.message +
                                        ". The cutover is undone, and kvbus stays closed. Enable and start "
                                        "all members of etcd that were stopped, since etcd needs a majority "
                                        "to take writes. Then run the command again to resume"};
        return {Code::internal, cause.message +
                                    ". The cutover is undone: etcd takes writes, and kvbus stays closed. Run "
                                    "the command again to resume"};
    }

    const Options& options_;
    Source& source_;
    Target& target_;
    Follower& follower_;
    const FenceId fence_ = fence_of_run(target_.run());
    LeaseCopier leases_{source_, target_};
    EtcdStop stop_{options_};
    std::uint64_t auth_revision_ = 0;
    Duration round_trip_ = Duration::max();  // The fastest read of etcd plus a write to kvbus.
};

}  // namespace

Result<void> cut_over(const Options& options, Source& source, Target& target, Follower& follower) {
    return Cutover(options, source, target, follower).run();
}

Result<void> open_kvbus(const Options& options, Target& target, std::uint64_t source) {
    for (const Instant deadline = monotonic_now() + options.timeout;;) {
        const Result<void> finished = target.finish(source);
        if (finished) break;
        const Result<wire::NodeStatus> status = target.status();
        if (status && status->migration() == machine::MigrationPhase::finished) break;
        if (!is_transient(finished.error()) || monotonic_now() > deadline ||
            !pause_for(std::chrono::milliseconds{200}))
            return Error{
                Code::internal,
                fmt::format("{}. etcd is stopped, and kvbus may be open or closed. Leave etcd stopped, start "
                            "all members of kvbus, and use --open-without-etcd instead of --cutover",
                            finished.error().message)};
    }
    log_info("kvbus is open");
    return {};
}

Result<void> conclude(const Result<void>& checked, std::string_view message) {
    if (!checked)
        return Error{Code::internal,
                     "kvbus has taken over, but the final check has failed: " + checked.error().message +
                         ". Do not start etcd. Correct this, and run the command again to repeat the check"};
    log_info("kvbus is open; " + std::string(message));
    return {};
}

}  // namespace kvbus::migration
