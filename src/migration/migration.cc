#include "migration/migration.h"

#include <optional>

#include <fmt/format.h>

#include "base/clock.h"
#include "base/log.h"
#include "migration/cutover.h"
#include "migration/fence.h"
#include "migration/members/kvbus_members.h"
#include "migration/preflight.h"
#include "migration/snapshot/copy.h"
#include "migration/snapshot/download.h"
#include "process/interruption.h"

namespace kvbus::migration {
namespace {

using machine::MigrationPhase;

constexpr Duration lag_interval = std::chrono::seconds{5};
constexpr Duration retry_interval = std::chrono::seconds{1};
constexpr Code run_superseded = Code::name_not_found;  // The released protocol has no code of its own for it.

// Nodes check the same when a run begins. Here it spares the download, and serves the dry run.
Result<void> check_target(const wire::NodeStatus& status, const Source& source) {
    if (status.level < machine::level_migration.value)
        return Error{Code::unsupported, "kvbus is at level " + std::to_string(status.level) +
                                            "; start all of its members, with release 0.18 or later"};
    if (status.header.cluster.value == source.cluster())
        return Error{Code::invalid_argument, "--from names kvbus itself; name the client URLs of etcd"};
    const bool is_empty = status.header.revision == Revision{1} && status.leases == 0;
    if (status.migration() == MigrationPhase::none ? is_empty : status.migration_source == source.cluster())
        return {};
    return Error{Code::name_exists, std::string(status.migration() == MigrationPhase::none
                                                    ? "kvbus has been written to"
                                                    : "kvbus holds a partial copy of another etcd") +
                                        "; start its members with empty data directories"};
}

// Whether a watch can deliver all of this revision.
Result<bool> has_events_of(Source& source, Revision revision) {
    if (revision == Revision{1}) return false;
    pb::Range before;
    before.set_key(all_keys);
    before.set_revision(static_cast<std::int64_t>(revision.value - 1));
    const auto read = source.call<pb::RangeReply>("KV/Range", before);
    if (read || read.error().code == Code::compacted) return read.ok();
    return read.error();
}

class Migration {
  public:
    explicit Migration(const Options& options) : options_(options), target_(options.to) {}

    Result<void> run() {
        for (std::size_t attempt = 0;; ++attempt) {
            Result<void> done = try_once(attempt);
            if (!done && has_begun_ && is_transient(done.error())) {
                failing_since_ = std::min(failing_since_, monotonic_now());
                if (monotonic_now() - failing_since_ > options_.timeout)
                    return Error{done.error().code,
                                 done.error().message + ". Run the command again to resume"};
                log_warn(done.error().message + "; resuming");
                done = pause_for(retry_interval);
                if (done) continue;
            }
            if (!done && done.error().code == run_superseded && options_.mode == Mode::follow) {
                log_info(done.error().message);  // A cutover normally supersedes the run that follows etcd.
                return {};
            }
            if (done || done.error().code != Code::closed) return done;
            const std::string state =
                has_begun_ ? "etcd takes writes, and kvbus stays closed. Run the command again to resume"
                           : "nothing was changed";
            if (options_.mode != Mode::follow) return Error{Code::closed, "interrupted; " + state};
            log_info("interrupted; " + state);
            return {};
        }
    }

  private:
    Result<void> try_once(std::size_t attempt) {
        const Result<wire::NodeStatus> status = target_.status();
        if (!status) return status.error();
        Result<Source> source = Source::connect(options_, attempt);
        if (status->migration() == MigrationPhase::finished) return finished_before(*status, source);
        if (options_.mode == Mode::open_without_etcd) return open_without_etcd(*status, source);
        if (!source) return without_etcd(*status, source.error());
        if (Result<void> suits = check_target(*status, *source); !suits) return suits;
        const Result<std::vector<FenceId>> fences = fences_of(*source);
        if (!fences) return fences.error();
        if (!fences->empty() && status->migration() == MigrationPhase::none)
            return Error{
                Code::in_use,
                "the cutover to another kvbus cluster has blocked etcd's writes, so that cluster "
                "may have newer data; if it has not, run 'etcdctl alarm disarm' as etcd's user root"};

        // A cutover checks again before its fence. The fence of an earlier run is lifted without delay.
        if (options_.mode == Mode::dry_run || (options_.mode == Mode::cutover && fences->empty()))
            if (const auto checked = check_clusters(options_, *source, target_); !checked)
                return checked.error();

        std::optional<Snapshot> snapshot;
        if (status->migration() == MigrationPhase::none || options_.mode == Mode::dry_run) {
            Result<Snapshot> checked = download_and_check(*source, *status);
            if (!checked) return checked.error();
            snapshot = std::move(*checked);
        }
        if (options_.mode == Mode::dry_run) {
            if (!fences->empty())
                log_warn(
                    "an interrupted cutover still blocks etcd's writes; run the command without --dry-run to "
                    "lift the block");
            log_info("kvbus can take this data; nothing was changed");
            return {};
        }
        if (Result<void> begun = begin(*source); !begun) return begun;
        Result<Follower> follower = copy(*source, *status, std::move(snapshot));
        if (!follower) return follower.error();
        return options_.mode == Mode::cutover ? cut_over(options_, *source, target_, *follower)
                                              : follow(*source, *follower);
    }

    Result<void> finished_before(const wire::NodeStatus& status, const Result<Source>& source) {
        if (source && source->cluster() == status.migration_source)
            return Error{
                Code::in_use,
                "the migration was finished before, but its etcd runs again, and the two may differ. Stop "
                "the one that your "
                "clients have not written to; to migrate anew, start kvbus with empty data directories"};
        return conclude(check_open_kvbus(status), "the migration was finished before");
    }

    // A member's URLs are known only once it has greeted the node that is asked.
    Result<void> check_open_kvbus(const wire::NodeStatus& status) {
        Result<void> done = check_kvbus_members(options_, target_, 0);
        const auto urls = done ? ClientUrls::of(options_, target_, status.migration_source) : done.error();
        done = urls ? urls->check_no_etcd() : urls.error();
        return done ? urls->await_kvbus() : done;
    }

    static Error without_etcd(const wire::NodeStatus& status, const Error& why) {
        if (status.migration() != MigrationPhase::verified || why.code != Code::connection) return why;
        return {Code::internal,
                fmt::format("{}. A cutover was interrupted when both sides were equal, at revision {}. {}",
                            why.message, status.header.revision.value, advice_while_both_closed)};
    }

    Result<void> open_without_etcd(const wire::NodeStatus& status, const Result<Source>& source) {
        if (!source && source.error().code != Code::connection) return source.error();
        if (source) return Error{Code::in_use, "etcd is running; use --cutover"};
        if (status.migration() != MigrationPhase::verified)
            return Error{Code::in_use, "kvbus may lack writes of etcd; start etcd, and use --cutover"};
        Result<void> done = check_etcd_refuses(options_);
        const auto urls = done ? ClientUrls::of(options_, target_, status.migration_source) : done.error();
        done = urls ? urls->check_no_etcd() : urls.error();
        if (!done) return done;
        log_warn(fmt::format(
            "kvbus has etcd's writes up to revision {}; if etcd's alarm was disarmed, later ones are lost",
            status.header.revision.value));
        if (done = open_kvbus(options_, target_, status.migration_source); !done) return done;
        return conclude(check_open_kvbus(status));
    }

    Result<Snapshot> download_and_check(Source& source, const wire::NodeStatus& status) {
        Result<Snapshot> snapshot = download_snapshot(source);
        const Result<void> fits =
            snapshot ? check_fit(snapshot->contents, target_, status) : snapshot.error();
        if (!fits) return fits.error();
        return snapshot;
    }

    // After this step no earlier run can open kvbus, so the fences of earlier runs can be lifted.
    Result<void> begin(Source& source) {
        if (Result<void> begun = target_.begin(source.cluster()); !begun) return begun;
        has_begun_ = true;
        const Result<std::vector<FenceId>> fences = fences_of(source);
        if (!fences) return fences.error();
        for (const FenceId fence : *fences)
            if (Result<void> lifted = lift_fence(source, fence); !lifted) return lifted;
        if (!fences->empty())
            log_warn(
                "an interrupted cutover is undone, and etcd takes writes again. If etcd has authentication "
                "on, review its users: etcd 3.5 let any client change them meanwhile");
        return {};
    }

    Result<Follower> copy(Source& source, const wire::NodeStatus& status, std::optional<Snapshot> snapshot) {
        const Result<Revision> current = source.revision();
        if (!current) return current.error();
        if (*current < target_.revision())
            return Error{Code::wrong_cluster,
                         "etcd is behind its copy, so it was restored; start the members of kvbus "
                         "with empty data directories"};
        if (!snapshot) {
            const Result<bool> can_resume = has_events_of(source, target_.revision());
            if (!can_resume) return can_resume.error();
            log_info(fmt::format("resuming at revision {}{}", target_.revision().value,
                                 *can_resume ? "" : ", from a new snapshot"));
            if (*can_resume) return Follower::start(source, target_, target_.revision());
            Result<Snapshot> checked = download_and_check(source, status);
            if (!checked) return checked.error();
            snapshot = std::move(*checked);
        }
        if (Result<void> copied = copy_snapshot(snapshot->contents, target_); !copied) return copied.error();
        log_info(fmt::format("the snapshot is copied, up to revision {}", target_.revision().value));
        return Follower::start(source, target_, Revision{target_.revision().value + 1});
    }

    // The lag is the time that kvbus takes to reach the revision that etcd has now.
    Result<void> follow(Source& source, Follower& follower) {
        for (;;) {
            const Instant asked = monotonic_now();
            const Result<Revision> revision = source.revision();
            if (!revision) return revision.error();
            const std::uint64_t behind = revision->value - std::min(*revision, target_.revision()).value;
            if (Result<void> caught_up = follower.catch_up(*revision); !caught_up) return caught_up;
            if (Result<void> is_own = target_.keep_following(); !is_own) return is_own;
            failing_since_ = never;
            log_info(fmt::format("following etcd at revision {}; lag: {} revisions, {} ms",
                                 target_.revision().value, behind, to_milliseconds(monotonic_now() - asked)));
            for (const Instant next = monotonic_now() + lag_interval; monotonic_now() < next;)
                if (Result<void> replayed = follower.replay_some(next); !replayed) return replayed;
        }
    }

    const Options& options_;
    Target target_;
    bool has_begun_ = false;
    Instant failing_since_ = never;
};

}  // namespace

Result<void> migrate(const Options& options) {
    return Migration(options).run();
}

}  // namespace kvbus::migration
