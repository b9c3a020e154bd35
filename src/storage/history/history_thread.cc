#include "storage/history/history_thread.h"

#include <utility>

#include <fmt/format.h>

#include "base/clock.h"
#include "base/overloaded.h"
#include "storage/data_dir.h"

namespace kvbus::storage {
namespace {

// Frequent syncs would delay those of the log. Without any, the kernel would write in large bursts.
constexpr Duration history_sync_interval = std::chrono::seconds{1};
constexpr Duration history_trim_interval = std::chrono::seconds{5};
constexpr Duration urgent_trim_interval = std::chrono::milliseconds{100};

HistoryFigures figures_of(const HistoryFiles& history) {
    HistoryFigures figures{.bytes = history.bytes(), .erasures = history.mark().erasures};
    Revision end = history.end();
    for (auto file = history.files().rbegin(); file != history.files().rend() && file->end == end; ++file) {
        end = file->first;
        if (file->first == file->end) continue;
        figures.first = file->first;
        figures.first_time = file->first_time;
    }
    return figures;
}

}  // namespace

HistoryThread::HistoryThread(HistoryFiles files, const HistoryBounds& bounds)
    : files_(std::move(files)),
      bounds_(bounds),
      figures_(figures_of(files_)),
      jobs_("history", {.timeout = [this] { return idle_timeout(); },
                        .job =
                            [this] {
                                report(trim());
                                after_job();
                            }}) {
    jobs_.post([] {});  // This starts the thread, which trims the files even if no block comes.
}

// An erasure goes on at the next start.
HistoryThread::~HistoryThread() {
    jobs_.finish();
    exchange_.cancel();
    report(files_.close());
}

std::chrono::milliseconds HistoryThread::time_of_day() const {
    return kvbus::time_of_day();
}

void HistoryThread::append(wire::HistoryBlock block) {
    ++queued_blocks_;
    post([this, block = std::move(block)]() mutable {
        report(store(std::move(block)));
        --queued_blocks_;
        report(trim());
    });
}

void HistoryThread::ask(node::HistoryQuery query) {
    post([this, query = std::move(query)] {
        node::HistoryAnswer result = answer(query);
        publish_figures();  // The status in the reply to an erasure has them.
        const std::lock_guard lock(mutex_);
        answers_.push_back(std::move(result));
        answered_.wake();
    });
}

void HistoryThread::erase(const machine::Erasures& erasures) {
    post([this, erasures] {
        exchange_.cancel();
        eraser_.begin(erasures);
    });
}

std::vector<node::HistoryAnswer> HistoryThread::take_answers() {
    const std::lock_guard lock(mutex_);
    return std::exchange(answers_, {});
}

std::uint64_t HistoryThread::files_to_erase(std::uint64_t erasures) const {
    const HistoryFigures present = figures();
    return present.erasures >= erasures ? 0 : std::max<std::uint64_t>(present.files_to_erase, 1);
}

void HistoryThread::leave_free(std::uint64_t bytes, bool is_urgent) {
    disk_free_min_.store(bytes, std::memory_order_relaxed);
    if (!is_urgent || bytes_ == 0 || monotonic_now() < next_urgent_trim_) return;
    next_urgent_trim_ = monotonic_now() + urgent_trim_interval;
    post([this] { report(trim()); });
}

HistoryFigures HistoryThread::figures() const {
    const std::lock_guard lock(mutex_);
    return figures_;
}

void HistoryThread::post(JobThread::Job job) {
    jobs_.post([this, job = std::move(job)] {
        job();
        after_job();
    });
}

Duration HistoryThread::idle_timeout() const {
    return eraser_.is_busy() ? next_erasure_step_ - monotonic_now() : history_trim_interval;
}

void HistoryThread::after_job() {
    if (eraser_.is_busy() && monotonic_now() >= next_erasure_step_) continue_erasure();
    publish_figures();
}

// Each step is followed by a pause of its length, which leaves half of the disk and of a core to the log.
void HistoryThread::continue_erasure() {
    const Instant began = monotonic_now();
    reader_.release();
    const Result<void> done = eraser_.step();
    if (!done && failure_gate_.pass(began))
        log_warn("an erasure cannot go on, and is tried again: " + done.error().message);
    const Instant now = monotonic_now();
    next_erasure_step_ = now + (done ? now - began : history_trim_interval);
    if (!eraser_.is_busy()) ++incomplete_blocks_;  // The eraser may have dropped a file.
}

void HistoryThread::publish_figures() {
    HistoryFigures figures = figures_of(files_);
    if (submitted_end_ > files_.end()) figures.first = {};
    figures.files_to_erase = eraser_.files_left();
    bytes_ = figures.bytes;
    const std::uint64_t losses = incomplete_blocks_ + reader_.damage_count();
    if (losses_.exchange(losses) != losses) answered_.wake();
    const std::lock_guard lock(mutex_);
    figures_ = figures;
}

HistoryBounds HistoryThread::bounds() const {
    return {bounds_.age_max, bounds_.bytes_max, disk_free_min_.load(std::memory_order_relaxed)};
}

Result<void> HistoryThread::trim() {
    reader_.release();
    const std::chrono::milliseconds now = time_of_day();
    const std::chrono::milliseconds age = now - files_.oldest_time(now).value_or(now);
    const auto overdue = age - std::chrono::floor<std::chrono::milliseconds>(bounds_.age_max);
    const Duration wait = age_guard_.wait(monotonic_now(), overdue, bounds_.age_max);
    if (!std::exchange(waits_for_age_, wait > Duration{}) && waits_for_age_)
        log_warn(
            fmt::format("the oldest history on disk is {} s beyond its age, as after a jump of the clock "
                        "or a long stop. It stays for another {} s, in case the clock is wrong",
                        overdue.count() / 1000, to_milliseconds(wait) / 1000));
    // At the time of the oldest file, nothing is too old.
    const Result<EarlyLoss> early = files_.trim(bounds(), waits_for_age_ ? now - age : now);
    if (!early) return early.error();
    if (early->bytes > 0 && early_loss_gate_.pass(monotonic_now()))
        log_warn(
            fmt::format("the history on disk drops the revisions before {} early, to keep {} MiB free for "
                        "the log and the next snapshot; a larger disk would keep them",
                        early->end.value, bounds().disk_free_min >> 20));
    return {};
}

Result<void> HistoryThread::store(wire::HistoryBlock block) {
    submitted_end_ = block.end.revision;
    if (block.first == block.end) {
        ++incomplete_blocks_;
        if (gap_gate_.pass(monotonic_now()))
            log_info(
                fmt::format("the history on disk has a gap before revision {}: a snapshot or a compaction "
                            "has overtaken it",
                            submitted_end_.value));
        return {};
    }
    if (Result<void> trimmed = trim(); !trimmed) return trimmed;
    if (free_space_of(files_.dir()).bytes < bounds().disk_free_min)
        return Error{Code::no_space,
                     fmt::format("it leaves the last {} MiB of the disk to the log and the snapshots",
                                 bounds().disk_free_min >> 20)};
    const std::optional<wire::HistoryBlock> rest = eraser_.without_erased(std::move(block));
    if (!rest) return files_.end() < submitted_end_ ? files_.skip_to(submitted_end_) : Result<void>{};
    const auto& times = rest->preamble.times;
    if (rest->first.revision != files_.end() || times.empty() || times.front().first > rest->first.revision)
        ++incomplete_blocks_;
    Result<void> appended = files_.append(*rest, encode_block(*rest, compressor_), bounds(), time_of_day());
    if (!appended || monotonic_now() < next_sync_) return appended;
    Result<void> synced = files_.sync();
    next_sync_ = monotonic_now() + history_sync_interval;
    return synced;
}

node::HistoryAnswer HistoryThread::answer(const node::HistoryQuery& query) {
    using Answer = node::HistoryAnswer;
    const Overloaded answer{
        [&](const wire::DiskHistoryRequest& request) -> Answer { return {reader_.changes(request)}; },
        [&](const node::TimesFrom& from) -> Answer { return {reader_.times_from(from.first)}; },
        [&](const node::TimesAround& around) -> Answer {
            return {reader_.times_around(around.time, time_of_day())};
        },
        [&](const node::EraseBefore& erase) -> Answer {
            reader_.release();
            exchange_.cancel();
            Result<void> erased = files_.erase(erase.end);
            if (erased) erased = files_.set_mark({files_.mark().erasures, erase.end});
            if (!erased) return erased.error();
            eraser_.begin(eraser_.erasures());
            return {std::monostate{}};
        },
        [&](node::SyncFiles synced) -> Answer {
            report(files_.sync());
            return {synced};
        },
        [&](node::FindMissing) -> Answer { return {exchange_.missing(submitted_end_)}; },
        [&](const wire::HistoryRequest& request) -> Answer { return {exchange_.read(request)}; },
        [&](const node::StorePiece& piece) -> Answer {
            // An erasure relies on its list of files.
            if (eraser_.is_busy()) return {node::PieceOutcome::rejected};
            reader_.release();
            return {exchange_.store(piece, eraser_.erasures(), bounds(), time_of_day())};
        }};
    return std::visit(answer, query);
}

void HistoryThread::report(const Result<void>& result) {
    if (!result && failure_gate_.pass(monotonic_now()))
        log_warn("the history on disk is not recorded: " + result.error().message);
}

}  // namespace kvbus::storage
