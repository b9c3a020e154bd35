#include "storage/history/history_thread.h"

#include <utility>

#include <fmt/format.h>
#include <pthread.h>

#include "base/clock.h"
#include "base/overloaded.h"
#include "storage/data_dir.h"

namespace kvbus::storage {
namespace {

// Frequent syncs would delay those of the log. Without any, the kernel would write in large bursts.
constexpr Duration history_sync_interval = std::chrono::seconds{1};
constexpr Duration history_trim_interval = std::chrono::seconds{5};

HistoryFigures figures_of(const HistoryFiles& history) {
    HistoryFigures figures{.bytes = history.bytes()};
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
    : files_(std::move(files)), bounds_(bounds), figures_(figures_of(files_)), thread_([this] { run(); }) {
    pthread_setname_np(thread_.native_handle(), "history");
}

HistoryThread::~HistoryThread() {
    {
        const std::lock_guard lock(mutex_);
        is_closing_ = true;
    }
    has_job_.notify_one();
    thread_.join();
}

std::chrono::milliseconds HistoryThread::time_of_day() const {
    return kvbus::time_of_day();
}

void HistoryThread::append(wire::HistoryBlock block) {
    ++queued_blocks_;
    push(std::move(block));
}

void HistoryThread::ask(node::HistoryQuery query) {
    push(std::move(query));
}

void HistoryThread::push(Job job) {
    {
        const std::lock_guard lock(mutex_);
        jobs_.push_back(std::move(job));
    }
    has_job_.notify_one();
}

std::vector<node::HistoryAnswer> HistoryThread::take_answers() {
    const std::lock_guard lock(mutex_);
    return std::exchange(answers_, {});
}

void HistoryThread::set_bounds(const HistoryBounds& bounds) {
    const std::lock_guard lock(mutex_);
    bounds_ = bounds;
}

HistoryFigures HistoryThread::figures() const {
    const std::lock_guard lock(mutex_);
    return figures_;
}

void HistoryThread::run() {
    std::unique_lock lock(mutex_);
    while (!is_closing_ || !jobs_.empty()) {
        has_job_.wait_for(lock, history_trim_interval, [this] { return is_closing_ || !jobs_.empty(); });
        std::optional<Job> job;
        if (!jobs_.empty()) {
            job = std::move(jobs_.front());
            jobs_.pop_front();
        }
        const HistoryBounds bounds = bounds_;
        lock.unlock();

        std::optional<node::HistoryAnswer> result;
        if (const auto* query = job ? std::get_if<node::HistoryQuery>(&*job) : nullptr) {
            result = answer(*query);
        } else {
            reader_.release();
            if (job) report(store(std::get<wire::HistoryBlock>(*job), bounds));
            if (job) --queued_blocks_;
            report(files_.trim(bounds, time_of_day()));
        }
        job.reset();
        const HistoryFigures figures =
            submitted_end_ > files_.end() ? HistoryFigures{.bytes = files_.bytes()} : figures_of(files_);

        lock.lock();
        figures_ = figures;
        if (!result) continue;
        answers_.push_back(std::move(*result));
        answered_.wake();
    }
    lock.unlock();
    report(files_.close());
}

Result<void> HistoryThread::store(const wire::HistoryBlock& block, const HistoryBounds& bounds) {
    submitted_end_ = block.end.revision;
    if (block.first == block.end) {
        if (gap_gate_.pass(monotonic_now()))
            log_info(
                fmt::format("the history on disk has a gap before revision {}: a snapshot or a compaction "
                            "has overtaken it",
                            submitted_end_.value));
        return {};
    }
    if (Result<void> trimmed = files_.trim(bounds, time_of_day()); !trimmed) return trimmed;
    if (free_space_of(files_.dir()).bytes < bounds.disk_free_min)
        return Error{Code::no_space,
                     fmt::format("it leaves the last {} MiB of the disk to the log and the snapshots",
                                 bounds.disk_free_min >> 20)};
    Result<void> appended = files_.append(block, codec_.encode(block), bounds, time_of_day());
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
        [&](const node::TimesAround& around) -> Answer { return {reader_.times_around(around.time)}; },
        [&](const node::EraseBefore& erase) -> Answer {
            reader_.release();
            const Result<void> erased = files_.erase(erase.end);
            if (!erased) return erased.error();
            return {std::monostate{}};
        }};
    return std::visit(answer, query);
}

void HistoryThread::report(const Result<void>& result) {
    if (!result && failure_gate_.pass(monotonic_now()))
        log_warn("the history on disk is not recorded: " + result.error().message);
}

}  // namespace kvbus::storage
