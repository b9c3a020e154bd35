#include "system/powercut/lives.h"

#include <algorithm>

#include "base/clock.h"
#include "system/powercut/audit.h"

namespace kvbus::powercut {
namespace {

constexpr int founders = 3, joiner = 3;

}  // namespace

harness::ClusterOptions busy_cluster(int joiners) {
    harness::ClusterOptions options{.nodes = founders, .joiners = joiners};
    options.flags = {"--heartbeat-interval", "20ms",   "--election-timeout",     "150ms",
                     "--snapshot-log-bytes", "1MiB",   "--snapshot-log-percent", "0",
                     "--snapshot-log-kept",  "256KiB", "--history-bytes",        "1MiB"};
    // kvd begins a second time to have huge pages, unless this is set; and most of what a life costs is its
    // start.
    options.environment = {"GLIBC_TUNABLES=glibc.malloc.hugetlb=0"};
    return options;
}

Lives::Lives(const harness::TestDir& dir, std::uint64_t seed, bool is_strict)
    : random_(seed), cluster_(dir, busy_cluster(1)) {
    for (int node = 0; node < cluster_.size(); ++node) {
        const Disk& disk = disks_.emplace_back(dir / ("disk" + std::to_string(node + 1)), is_strict);
        cluster_.set_data_dir(node, disk.data_dir());
        cluster_.set_environment(node, disk.environment());
    }
}

Figures Lives::figures() const {
    Figures figures = figures_;
    figures.acknowledged = promises_.acknowledged();
    return figures;
}

void Lives::live() {
    const bool is_first = lives_left_ == 0;
    if (is_first) begin_anew();
    --lives_left_;
    start();
    // Some end before they were looked at; first starts do most of the time, since each has many steps.
    if (random_.chance(is_first ? 0.7 : 0.25)) {
        wait_for_moment(40);
        ++(is_first ? figures_.in_first_start : figures_.before_serving);
    } else {
        audit(cluster_, promises_, [this] { expect_all_to_run(); });
        if (!late_ && !is_leaving_) {
            cluster_.wait_for_agreement();
            all_have_log_ = true;
        }
        write();
    }
    cut();
}

void Lives::begin_anew() {
    constexpr std::uint64_t lives_max = 15;
    for (Disk& disk : disks_)
        disk.clear();
    promises_.forget();
    has_joiner_ = is_leaving_ = all_have_log_ = false;
    lives_left_ = static_cast<int>(random_.between(1, lives_max));
}

void Lives::start() {
    late_.reset();
    if (all_have_log_ && !has_joiner_ && random_.chance(0.2))
        late_ = static_cast<int>(random_.below(founders));
    for (int node = 0; node < founders; ++node) {
        if (node != late_) cluster_.start(node);
    }
    if (has_joiner_) cluster_.start(joiner);
}

void Lives::write() {
    load_.emplace(cluster_.endpoints(), promises_, random_.next());
    if (late_) {
        wait_for_moment(60);
        cluster_.start(*late_);
    } else {
        change_members();
    }
    wait_for_moment(150);
    for (int node = 0; node < founders; ++node) {
        if (const auto status = cluster_.status(node); status.ok())
            figures_.received += status->snapshots_installed;
    }
}

void Lives::change_members() {
    if (!has_joiner_) {
        if (!random_.chance(0.15)) return;
        cluster_.start(joiner);
        has_joiner_ = true;
        ++figures_.joins;
        return;
    }
    const auto list = load_->client().members();
    if (!list.ok() || !random_.chance(0.3)) return;
    const auto member = std::ranges::find(list->members, harness::Cluster::name(joiner), &Member::name);
    if (member == list->members.end()) return;
    load_->client().change_members_async({.kind = MemberChangeKind::remove, .member = member->id},
                                         [](const auto&) {});
    is_leaving_ = true;
}

// But the joiner: once it knows that it was removed it ends, and its disk is for another one.
void Lives::expect_all_to_run() {
    constexpr int exit_configuration = 3;
    for (int node = 0; node < founders; ++node) {
        if (cluster_.was_started(node)) cluster_.must_run(node);
    }
    if (!has_joiner_ || cluster_.runs(joiner)) return;
    if (!is_leaving_) cluster_.must_run(joiner);
    const auto ending = cluster_.wait_for_ending(joiner);
    if (ending.status != exit_configuration)
        throw harness::Failure("the removed node " + harness::describe(ending));
    disks_[joiner].clear();
    has_joiner_ = is_leaving_ = false;
    ++figures_.removals;
}

void Lives::cut() {
    expect_all_to_run();
    std::vector<int> nodes;
    for (int node = 0; node < cluster_.size(); ++node) {
        if (cluster_.was_started(node)) nodes.push_back(node);
    }
    cluster_.kill(nodes);
    load_.reset();
    for (Disk& disk : disks_) {
        const Disk::Left left = disk.cut(random_);
        figures_.torn_records += left.has_torn_record ? 1 : 0;
        figures_.torn_segments += left.has_torn_record && left.is_in_segment ? 1 : 0;
        figures_.torn_snapshots += left.has_torn_snapshot ? 1 : 0;
    }
    ++figures_.cuts;
}

std::uint64_t Lives::syncs() const {
    std::uint64_t sum = 0;
    for (const Disk& disk : disks_)
        sum += disk.syncs();
    return sum;
}

// After some syncs of all disks together, or when nothing is written any more.
void Lives::wait_for_moment(std::uint64_t syncs_max) {
    constexpr Duration at_most = std::chrono::milliseconds{500};
    const std::uint64_t goal = syncs() + random_.below(syncs_max);
    const Instant end = monotonic_now() + at_most;
    harness::wait_for("the moment of the power cut", harness::patience, [&]() -> std::string {
        expect_all_to_run();
        return syncs() >= goal || monotonic_now() >= end ? "" : "too few syncs";
    });
}

}  // namespace kvbus::powercut
