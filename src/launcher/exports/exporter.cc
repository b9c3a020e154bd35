#include "launcher/exports/exporter.h"

#include <algorithm>
#include <thread>
#include <utility>

#include "base/check.h"
#include "base/clock.h"
#include "base/log.h"
#include "base/random.h"
#include "bolt/etcd/database_writer.h"
#include "launcher/exports/forecast.h"
#include "node/snapshots/database_files.h"

namespace kvbus::launcher {
namespace {

constexpr std::size_t export_piece_bytes = 1 << 20;
constexpr std::size_t probe_bytes = 8 << 20;
// The log waits behind a burst of a probe. If that took an election timeout, the member would count as
// stalled.
constexpr Duration short_burst_time = std::chrono::milliseconds{250};
constexpr std::size_t pieces_queued_max = 8;
constexpr Duration leaderless_delay_min = std::chrono::seconds{2};
constexpr Duration queue_poll_interval = std::chrono::milliseconds{1};
constexpr Duration check_interval = std::chrono::seconds{1};
constexpr Duration measurement_interval_max = std::chrono::minutes{10};
constexpr Duration retry_interval = std::chrono::minutes{1};

// Older releases take an export for etcd's own data, and refuse to start.
bool permits_export(machine::Level level) {
    return level >= machine::level_database_export;
}

}  // namespace

// One export without a leader. It lasts from its first piece until it is withdrawn.
struct Exporter::Attempt {
    enum class State : std::uint8_t { writing, installed, failed };

    std::uint64_t id = random_seed();
    std::uint64_t state_hash = 0;
    DatabaseExport::Ticket ticket;
    std::uint64_t offset = 0;  // The loop has read so much.
    bool is_read = false;
    std::atomic<State> state = State::writing;
    std::atomic<bool> is_cancelled = false;
    // Only jobs use the file. It stays open, so that a withdrawal does not wait for its blocks to be freed.
    std::optional<ExportFile> file;
};

Exporter::Exporter(DatabaseExport& database, Duration timeout, Duration election_timeout)
    : database_(database), timeout_(timeout), delay_(std::max(leaderless_delay_min, election_timeout)) {}

Instant Exporter::turn(Instant now, node::Node& node) {
    KV_CHECK(!is_stopping_, "the member runs after its final export");
    if (!permits_export(node.machine().level())) return never;
    if (now >= next_check_) {
        next_check_ = now + check_interval;
        update_forecast(now, node.machine());
        // Only the next write would store it. After a crash, an export without a leader would lack the last
        // one.
        if (std::exchange(checked_hash_, node.machine().state_hash()) == node.machine().state_hash())
            node.store_commit_index(now);
    }
    return std::min(export_without_leader(now, node), next_check_);
}

// --- the forecast ------------------------------------------------------------------------------------------

void Exporter::update_forecast(Instant now, const machine::Machine& machine) {
    const ExportSize size = ExportSize::of(machine);
    const double rate = disk_rate_;
    const Result<void> in_time = check_duration(size, rate > 0 ? rate : slowest_disk_rate, timeout_);
    if (!in_time && now >= next_measurement_) {
        next_measurement_ = now + measurement_interval_;
        measurement_interval_ = std::min(2 * measurement_interval_, measurement_interval_max);
        jobs_.post([this] { measure_disk(); });
    }
    // Small states need no thread for this, and an export without a leader takes the space itself.
    if (size.bytes > export_piece_bytes && !attempt_ && jobs_.backlog() == 0)
        jobs_.post([this] { free_bytes_ = database_.free_bytes(); });
    const Result<void> possible = !in_time && rate > 0 ? in_time : check_space(size.bytes, free_bytes_);
    const bool had_warning = !warning_.empty();
    warning_ = possible ? "" : possible.error().message;
    if (!had_warning && !warning_.empty())
        log_warn("a stop will leave no backup in member/snap/db: " + warning_);
}

void Exporter::measure_disk() {
    std::string piece(export_piece_bytes, '\0');
    Random random(random_seed());
    std::ranges::generate(piece, [&] { return static_cast<char>(random.next()); });  // A disk may compress.
    Result<ExportFile> file = database_.create(2 * probe_bytes);
    double best_rate = disk_rate_;
    // Only a long burst shows the rate of a fast disk with slow flushes.
    for (std::size_t burst = export_piece_bytes; file && file->size() < probe_bytes;) {
        const Instant began = monotonic_now();
        for (std::size_t written = 0; written < burst; written += piece.size())
            if (is_stopping_ || !file->append(piece)) return;
        if (!file->sync()) return;
        const std::chrono::duration<double> time = monotonic_now() - began;
        best_rate = std::max(best_rate, static_cast<double>(burst) / time.count());
        if (time < short_burst_time) {
            burst *= 2;
        } else {
            std::this_thread::sleep_for(2 * short_burst_time);  // The log's backlog goes first.
        }
    }
    disk_rate_ = best_rate;
}

// --- without a leader --------------------------------------------------------------------------------------

// The state stands still without a leader, so one export is enough. A new term ends the writing, which would
// compete with the syncs of the votes.
Instant Exporter::export_without_leader(Instant now, node::Node& node) {
    const raft::Role role = node.core().role();
    const bool may_export = !role.leader && node.database_files() != nullptr;
    const bool has_new_term = std::exchange(term_, role.term) != role.term;
    if (attempt_) {
        const bool is_current = may_export && attempt_->state_hash == node.machine().state_hash() &&
                                database_.is_valid(attempt_->ticket);
        const Attempt::State state = attempt_->state;
        if (is_current && state == Attempt::State::installed) return never;
        if (is_current && state == Attempt::State::writing && !has_new_term) return advance(now, node);
        withdraw(node);
        begins_at_ = now + (state == Attempt::State::failed ? retry_interval : delay_);
    }
    if (!may_export) return begins_at_ = never;
    if (begins_at_ == never || has_new_term) begins_at_ = now + delay_;
    if (now >= begins_at_) begin(now, node);
    return begins_at_;
}

void Exporter::begin(Instant now, node::Node& node) {
    KV_CHECK(!attempt_, "the previous export was not withdrawn");
    const auto attempt = std::make_shared<Attempt>();
    attempt->state_hash = node.machine().state_hash();
    attempt->ticket = database_.ticket_for(node.log_position());
    if (node.database_files()->open(now, attempt->id, attempt->ticket.tag)) {
        attempt_ = attempt;
    } else {
        begins_at_ = now + delay_;
    }
}

Instant Exporter::advance(Instant now, node::Node& node) {
    if (attempt_->is_read) return now + check_interval;
    if (jobs_.backlog() >= pieces_queued_max) return now + queue_poll_interval;
    const Result<const wire::DatabasePiece*> read =
        node.database_files()->read(now, attempt_->id, attempt_->offset);
    if (!read) attempt_->state = Attempt::State::failed;
    if (!read || (*read)->file_bytes == 0) return now + queue_poll_interval;
    attempt_->offset += (*read)->bytes.size();
    attempt_->is_read = attempt_->offset == (*read)->file_bytes;
    jobs_.post([this, attempt = attempt_, piece = **read] { write_piece(*attempt, piece); });
    if (attempt_->is_read) node.database_files()->close(attempt_->id);
    return now;
}

void Exporter::write_piece(Attempt& attempt, const wire::DatabasePiece& piece) {
    if (attempt.is_cancelled || attempt.state != Attempt::State::writing) return;
    const auto write = [&]() -> Result<void> {
        if (!attempt.file) {
            Result<ExportFile> file = database_.create(piece.file_bytes);
            if (!file) return file.error();
            attempt.file.emplace(std::move(*file));
        }
        Result<void> written = attempt.file->append(piece.bytes);
        if (!written || attempt.file->size() < piece.file_bytes) return written;
        if (written = database_.install(*attempt.file, attempt.ticket); !written) return written;
        attempt.state = Attempt::State::installed;
        log_info("there is no leader, so member/snap/db has revision " +
                 std::to_string(piece.revision.value) + " until there is one");
        return {};
    };
    const Result<void> written = write();
    if (written || written.error().code == Code::closed) return;
    log_warn("there is no leader, but member/snap/db is no backup: " + written.error().message +
             ". Use 'etcdctl snapshot save', which needs no quorum");
    attempt.state = Attempt::State::failed;
}

void Exporter::withdraw(node::Node& node) {
    attempt_->is_cancelled = true;
    if (node::DatabaseFiles* files = node.database_files()) files->close(attempt_->id);
    jobs_.post([this, attempt = std::exchange(attempt_, nullptr)] {
        database_.withdraw();
        attempt->file.reset();
    });
}

// --- at a stop ---------------------------------------------------------------------------------------------

Result<void> Exporter::export_final_state(std::optional<node::FinalState> state) {
    is_stopping_ = true;
    if (attempt_) attempt_->is_cancelled = true;
    jobs_.wait_until_idle();
    if (state && attempt_ && attempt_->state == Attempt::State::installed &&
        attempt_->state_hash == state->machine.state_hash() && database_.is_valid(attempt_->ticket))
        return {};
    database_.withdraw();
    attempt_.reset();
    if (!state) return Error{Code::unavailable, "the member's state is incomplete or may be wrong"};
    if (!permits_export(state->committed_level))
        return Error{Code::unsupported, "the member has not seen its cluster reach level " +
                                            std::to_string(machine::level_database_export.value)};
    return write(*state);
}

Result<void> Exporter::write(node::FinalState& state) {
    KV_CHECK(!attempt_ && jobs_.backlog() == 0, "a job could still replace or withdraw the final export");
    const Instant deadline = monotonic_now() + timeout_;
    const ExportSize size = ExportSize::of(state.machine);
    if (disk_rate_ > 0)
        if (Result<void> in_time = check_duration(size, disk_rate_, timeout_); !in_time) return in_time;
    Result<ExportFile> file = database_.create(size.bytes);
    if (!file) return file.error();
    database_.lock_until_exit();
    log_info("exporting revision " + std::to_string(state.machine.revision().value) + " to member/snap/db");
    const Error too_slow{Code::timeout, "the export takes longer than --export-db-timeout"};
    const DatabaseExport::Ticket ticket = database_.ticket_for(state.position);
    bolt::DatabaseWriter writer(state.machine, random_seed(), state.membership.voters, ticket.tag);
    while (!writer.prepare(node::SnapshotPolicy{}.parts_per_turn))
        if (monotonic_now() > deadline) return too_slow;
    if (const auto& damage = state.machine.damage()) return Error{Code::damaged, *damage};
    for (const Instant began = monotonic_now(); file->size() < writer.size();) {
        if (will_miss_deadline(file->size(), writer.size(), monotonic_now() - began, deadline - began))
            return too_slow;
        if (Result<void> written = file->append(writer.next(export_piece_bytes)); !written) return written;
    }
    return database_.install(*file, ticket);
}

}  // namespace kvbus::launcher
