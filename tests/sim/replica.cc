#include "sim/replica.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/check.h"
#include "node/apply.h"
#include "oracle/random_auth.h"
#include "raft/state.h"
#include "scenario/violation.h"
#include "sim/members.h"
#include "wire/reader.h"

namespace kvbus::sim {
namespace {

using scenario::Violation;
using std::chrono::microseconds;

constexpr std::int64_t million = 1'000'000;

// What a node appended as a leader may be stored when it leads no more; that is not often.
constexpr std::uint64_t writes_without_room_max = 3;

std::string key_of_node(std::uint64_t node) {
    return oracle::made_up_key(1000 + node);
}

// The file names the spares too, and counts for ever. So nobody has to invite them.
wire::KeyFile key_file_of(NodeId self, const std::vector<Member>& members) {
    wire::KeyFile file{.name = members.at(self.value - 1).name,
                       .public_key = key_of_node(self.value),
                       .server_key = key_of_node(0),
                       .server_secret_key = key_of_node(0),
                       .auth_revision = ~std::uint64_t{0},
                       .root_key = oracle::made_up_key(oracle::RandomAuth::root_key)};
    for (const Member& member : members)
        file.nodes.push_back({member.name, key_of_node(member.id.value)});
    return file;
}

}  // namespace

Replica::Replica(NodeId id, Environment environment, scenario::MemoryDisk& image)
    : id_(id),
      environment_(std::move(environment)),
      disk_(id, environment_.plan, environment_.agenda, environment_.checker, image,
            {.submitting =
                 [this](const raft::Write& write) {
                     environment_.checker.will_submit(id_, *node_, write);
                     see_entries_without_room(write);
                     if (crashes_for_) crash_in_this_sync(*std::exchange(crashes_for_, std::nullopt));
                 },
             .publishing =
                 [this](const wire::SnapshotManifest& manifest) {
                     environment_.checker.will_publish(id_, *node_, manifest);
                 },
             .persisted =
                 [this](raft::WriteId through) {
                     give([this, through] { node_->persisted(clock(), through); });
                 },
             .fetched =
                 [this](const raft::LogFetch& fetch, std::vector<raft::Entry> entries) {
                     give([this, fetch, entries = std::move(entries)] {
                         node_->fetched(clock(), fetch, entries);
                     });
                 },
             .published =
                 [this](const wire::SnapshotManifest& manifest, raft::EntryId log_start) {
                     give([this, manifest, log_start] { node_->published(clock(), manifest, log_start); });
                 },
             .unpublished =
                 [this](std::uint64_t snapshot) { give([this, snapshot] { node_->unpublished(snapshot); }); },
             .loaded = [this](const wire::SnapshotManifest& manifest,
                              Result<machine::Machine> machine) { loaded(manifest, std::move(machine)); },
             .chunk_read =
                 [this](wire::SnapshotChunk chunk) {
                     give([this, chunk = std::move(chunk)] { node_->chunk_read(clock(), chunk); });
                 },
             .failed = [this](Duration down) { environment_.process_died(id_, down); }}),
      random_(stream(environment_.plan.seed, Use::process, id.value)),
      has_joined_(id.value <= environment_.plan.nodes) {
    if (const auto max = static_cast<std::int64_t>(environment_.plan.clock_drift_ppm_max); max > 0)
        drift_ppm_ = static_cast<std::int64_t>(random_.below(static_cast<std::uint64_t>(2 * max + 1))) - max;
    clock_offset_ = std::chrono::seconds{1 + random_.below(1'000'000)};
}

// Every machine has a monotonic clock of its own: it begins anywhere and runs a little fast or slow.
Instant Replica::clock() const {
    const Duration elapsed = environment_.agenda.now() - Instant{};
    return Instant{} + clock_offset_ + elapsed + elapsed * drift_ppm_ / million;
}

Instant Replica::when(Instant local) const {
    const Duration left = std::max(Duration{}, local - clock());
    return environment_.agenda.now() + left * million / (million + drift_ppm_) + Duration{1};
}

node::Config Replica::config() const {
    const Plan& plan = environment_.plan;
    node::Config config;
    config.cluster = ClusterId{7};
    config.self = id_;
    const Member& self = environment_.members.at(id_.value - 1);
    config.session = ClientId{stream(plan.seed, Use::session, id_.value * 100'000 + lives_).next() | 1};
    config.name = self.name;
    config.client_url = self.client_url;
    config.peer_url = self.peer_url;
    config.reads = reads_;
    if (plan.users > 0) {
        config.keys = key_file_of(id_, environment_.members);
        config.keys->cluster = config.cluster;
        config.plain_url = self.client_url;
    }
    config.vote_lag_bytes_max = vote_lag_bytes_max(plan);
    config.raft.self = id_;
    config.raft.is_witness = is_witness(plan, id_);
    if (plan.priorities != 0) config.leader_priority = (id_.value + plan.seed) % 3;
    config.preference_wait = microseconds{4 * plan.election_us};
    config.raft.heartbeat_interval = microseconds{plan.heartbeat_us};
    config.raft.election_timeout_min = microseconds{plan.election_us};
    config.raft.election_timeout_max = microseconds{2 * plan.election_us};
    if (reads_ == machine::level_newest) {
        config.bootstrap_wait = microseconds{2 * plan.election_us};
        config.raft.stall_min = microseconds{plan.stall_us};
        config.raft.leader_timeout = microseconds{plan.leader_timeout_us};
        config.raft.pacing_interval = microseconds{plan.pacing_us};
        config.raft.campaigns_after_restart = plan.campaigns_after_restart != 0;
        if (plan.foundings != 0) config.founding_id = config.session.value;
    }
    config.raft.append_bytes_max = plan.append_bytes_max;
    config.raft.follower_window_bytes = plan.follower_window_bytes;
    config.raft.log_window_bytes = plan.log_window_bytes;
    config.raft.uncommitted_bytes_max = plan.uncommitted_bytes_max;
    config.raft.seed = plan.seed * 1'000'003 + lives_;
    config.machine = machine_limits(plan);
    config.snapshots.log_bytes_min = plan.snapshot_log_bytes;
    config.snapshots.log_percent = plan.snapshot_log_percent;
    config.snapshots.log_bytes_kept = plan.log_kept_bytes;
    config.snapshots.parts_per_turn = plan.snapshot_parts_per_turn;
    config.snapshots.chunk_bytes = plan.snapshot_chunk_bytes;
    config.in_flight_requests_max = plan.in_flight_requests_max;
    config.write_window_bytes_min = plan.write_window_bytes_min;
    config.request_timeout = microseconds{plan.request_timeout_us};
    return config;
}

void Replica::start() {
    if (is_up() || damaged_ || !has_joined_ || removed_) return;
    ++lives_;
    const bool is_founder = id_.value <= environment_.plan.nodes;
    const bool is_upgraded =
        environment_.agenda.now() - Instant{} >= microseconds{environment_.plan.upgrade_us};
    reads_ =
        is_founder && !is_upgraded && environment_.plan.users == 0 && !founding_witness_of(environment_.plan)
            ? machine::level_first
            : machine::level_newest;
    connected_.clear();
    node::Boot boot = this->boot();
    const Index base = boot.raft.base.index;
    node_ = std::make_unique<node::Node>(memory_.applied_to(config()), std::move(boot),
                                         node::Ports{*this, disk_, *this}, clock());
    environment_.checker.booted(id_, *node_, base);
    plan_turn(environment_.agenda.now());
}

bool Replica::has_split_alarm() const {
    return is_up() && std::ranges::count(node_->alarms(clock()), "SPLIT", &Alarm::type) > 0;
}

void Replica::join() {
    has_joined_ = true;
    start();
}

void Replica::wipe_disk() {
    was_wiped_ = true;
    disk_.wipe();
    environment_.checker.lost_disk(id_);
}

// Everything that is known to be committed counts as applied.
node::Boot Replica::boot() {
    auto found = disk_.recover();
    if (!found.ok()) throw Violation(std::to_string(id_.value) + " cannot start: " + found.error().message);
    const scenario::MemoryDisk::Stored& stored = disk_.image().durable();
    const auto meta = found->snapshot ? std::optional(found->snapshot->meta) : std::nullopt;
    if (meta != stored.snapshot)
        throw Violation(std::to_string(id_.value) + " has a log that does not go on where its state ends");
    const bool is_founder = id_.value <= environment_.plan.nodes;
    const raft::Membership founders = is_founder ? founders_of(environment_.plan) : raft::Membership{};
    node::Boot boot{.raft = disk_.image().boot(founders, stored.hard_state.commit),
                    .machine = std::move(found->machine),
                    .snapshot = found->snapshot,
                    .corrupt = disk_.corrupt()};
    const Index covered = boot.snapshot ? boot.snapshot->meta.last.index : Index{};
    for (Index index = covered + 1; index <= boot.raft.base.index; index = index + 1) {
        boot.log_bytes += stored.at(index).data.size();
        KV_CHECK(node::apply_entry(boot.machine, stored.at(index)).ok(), "what was committed can be applied");
    }
    if (is_witness(environment_.plan, id_)) {
        // A witness that joins has a new id, and knows that.
        if (!is_founder && !was_wiped_ && !boot.raft.hard_state.record) boot.raft.hard_state.record.emplace();
    }
    return boot;
}

void Replica::kill() {
    if (!is_up()) return;
    node_.reset();
    flip_.reset();
    disk_.crash();
    paused_until_ = {};
    waiting_.clear();
    turn_due_ = never;
    ++turn_;
    crashes_for_.reset();
    stops_for_.reset();
}

void Replica::stop(Duration down) {
    give([this, down] {
        stops_for_ = down;
        node_->begin_to_stop(clock());
    });
}

bool Replica::flip_bit_in_value(std::string_view key, std::uint64_t bit) {
    constexpr Duration pass_time_max = std::chrono::seconds{60};
    if (!is_up()) return false;
    const machine::RangeResult found = node_->machine().range({.key = key, .range_end = {}});
    if (found.records.empty() || flip_) return flip_.has_value();
    const std::string_view value = found.records.front().value;
    const_cast<char&>(value[bit / 8 % value.size()]) ^= static_cast<char>(1 << bit % 8);
    flip_ = {std::string(key), std::string(value), clock() + pass_time_max};
    environment_.checker.expect_damage(id_);
    return true;
}

void Replica::check_flip_is_found() const {
    if (!flip_ || clock() < flip_->found_by) return;
    const machine::RangeResult found = node_->machine().range({.key = flip_->key, .range_end = {}});
    if (!found.records.empty() && found.records.front().value == flip_->value)
        throw Violation(std::to_string(id_.value) + " has not found a flipped bit within a minute");
}

void Replica::crash_in_next_sync(Duration down) {
    if (disk_.is_busy()) return environment_.process_died(id_, down);
    if (is_up()) crashes_for_ = down;
}

void Replica::crash_in_this_sync(Duration down) {
    crashes_now_ = true;
    environment_.agenda.after(microseconds{random_.between(0, environment_.plan.sync_us_min)},
                              [this, down, life = lives_] {
                                  if (crashes_now_ && life == lives_) environment_.process_died(id_, down);
                              });
}

// A follower passes over what its disk has no room for. A leader stores what it must: a first entry, members,
// the time.
void Replica::see_entries_without_room(const raft::Write& write) {
    if (!disk_.is_known_to_be_full()) {
        writes_without_room_ = 0;
    } else if (!write.append.empty() && node_->core().role().kind != raft::RoleKind::leader &&
               ++writes_without_room_ > writes_without_room_max) {
        throw Violation(std::to_string(id_.value) + " takes up entries that its disk has no room for");
    }
}

void Replica::pause(Instant until) {
    if (!is_up() || until <= paused_until_) return;
    paused_until_ = until;
    environment_.agenda.at(until, [this] {
        if (environment_.agenda.now() >= paused_until_) resume();
    });
}

void Replica::resume() {
    paused_until_ = {};
    if (is_up() && node_->stood_still(clock())) {
        waiting_.clear();
        return environment_.process_died(id_, Duration{});
    }
    for (const auto& input : std::exchange(waiting_, {}))
        input();
    if (is_up()) plan_turn(environment_.agenda.now());
}

void Replica::repair() {
    crashes_for_.reset();
    crashes_now_ = false;
    disk_.repair();
    resume();
    if (flip_ || stops_for_) environment_.process_died(id_, Duration{});
}

template <class Input>
void Replica::give(Input input) {
    if (!is_up()) return;
    if (environment_.agenda.now() < paused_until_) {
        waiting_.push_back(std::move(input));
        return;
    }
    input();
    plan_turn(environment_.agenda.now() + time_of_a_turn());
}

// In which inputs gather for the next.
Duration Replica::time_of_a_turn() {
    return microseconds{random_.below(environment_.plan.turn_us_max + 1)};
}

void Replica::peer_frame(std::string frame) {
    give([this, frame = std::move(frame)] {
        constexpr std::size_t from_field = 3;
        const bool has_keys = environment_.plan.users > 0;
        node_->peer_frame(clock(), frame, has_keys ? key_of_node(wire::peek_number(frame, from_field)) : "");
    });
}

void Replica::loaded(const wire::SnapshotManifest& manifest, Result<machine::Machine> machine) {
    give([this, manifest, machine = std::make_shared<Result<machine::Machine>>(std::move(machine))] {
        ++snapshots_loaded_;
        node_->loaded(clock(), manifest, std::move(*machine));
        environment_.checker.loaded(id_, *node_);
    });
}

void Replica::client_frame(std::string connection, bool single, std::string frame, const std::string& key) {
    give([this, single, key_bytes = static_cast<std::uint8_t>(key.size()),
          connection = key + std::move(connection), frame = std::move(frame)] {
        node_->client_frame(clock(), {Blob::copy_of(connection), single, key_bytes}, frame);
    });
}

void Replica::peer_lost(NodeId peer) {
    give([this, peer] { node_->peer_lost(clock(), peer); });
}

void Replica::plan_turn(Instant due) {
    if (due >= turn_due_) return;
    turn_due_ = due;
    environment_.agenda.at(due, [this, turn = ++turn_] {
        if (turn == turn_ && is_up()) this->turn();
    });
}

bool Replica::take_turn() {
    if (!is_up() || is_paused()) return false;
    ++turn_;
    turn();
    return is_up();
}

void Replica::turn() {
    turn_due_ = never;
    if (environment_.agenda.now() < paused_until_) return;
    node_->turn(clock());
    if (const std::uint64_t every = environment_.plan.slow_turn_every; every > 0 && turn_ % every == 0)
        node_->turn_ended(clock() + std::chrono::milliseconds{4});
    disk_.looked_at();
    environment_.checker.turned(id_, *node_);
    if (node_->machine().level() > reads_)
        throw Violation(std::to_string(id_.value) +
                        " runs a release that cannot read what the cluster writes");
    if (node_->has_lost_state()) {
        environment_.process_died(id_, Duration{});
        return environment_.agenda.after(Duration{}, [this] { start(); });  // also once the faults are over
    }
    if (node_->is_damaged()) return environment_.process_died(id_, Duration{});
    // A real process finishes its queued writes after the last turn.
    if (node_->may_stop() && !disk_.is_busy()) return environment_.process_died(id_, *stops_for_);
    check_flip_is_found();
    if (node_->is_removed()) {
        removed_ = true;
        return environment_.process_died(id_, Duration{});
    }
    plan_deadline();
}

void Replica::plan_deadline() {
    const Instant deadline = node_->deadline();
    if (deadline <= clock()) return plan_turn(environment_.agenda.now() + time_of_a_turn());
    if (deadline < never) plan_turn(when(deadline));
}

// A wrong address leads to nobody.
void Replica::connect(std::span<const Member> nodes) {
    connected_.clear();
    for (const Member& node : nodes) {
        if (node.peer_url == environment_.members.at(node.id.value - 1).peer_url)
            connected_.push_back(node.id);
    }
}

void Replica::send(NodeId to, std::string frame, node::Lane lane) {
    environment_.checker.will_send(id_, *node_, to, frame);
    if (std::ranges::find(connected_, to) == connected_.end()) return;
    environment_.send(id_, to, std::move(frame), lane);
}

void Replica::send(const node::Route& route, std::string body) {
    environment_.reply(id_, route.envelope(), std::move(body));
}

}  // namespace kvbus::sim
