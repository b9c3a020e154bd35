// Compresses, writes, reads, copies and erases the history on disk, on a thread of its own. All calls come
// from the loop thread.
//
// No error of this disk ends the member. The affected revisions become a gap.
#pragma once

#include <atomic>
#include <mutex>

#include "base/queues/job_thread.h"
#include "base/wake.h"
#include "node/history/history_store.h"
#include "storage/history/age_guard.h"
#include "storage/history/eraser.h"
#include "storage/history/exchange.h"

namespace kvbus::storage {

struct HistoryFigures {
    std::uint64_t bytes = 0;
    // The history has no gap from this revision on, which was applied at this time. None: it is empty.
    Revision first{};
    std::chrono::milliseconds first_time{};
    std::uint64_t erasures = 0;  // So many are carried out.
    std::uint64_t files_to_erase = 0;
};

class HistoryThread final : public node::HistoryStore {
  public:
    HistoryThread(HistoryFiles files, const HistoryBounds& bounds);
    ~HistoryThread() override;  // Stores the queued blocks.

    [[nodiscard]] Revision end_at_start() const override { return end_at_start_; }
    [[nodiscard]] std::chrono::milliseconds time_of_day() const override;
    [[nodiscard]] std::uint64_t block_bytes_max() const override { return bounds_.file_bytes_max(); }
    [[nodiscard]] bool takes_block() const override { return queued_blocks_ < queued_blocks_max; }
    void append(wire::HistoryBlock block) override;
    void ask(node::HistoryQuery query) override;
    [[nodiscard]] std::vector<node::HistoryAnswer> take_answers() override;
    void erase(const machine::Erasures& erasures) override;
    [[nodiscard]] std::uint64_t files_to_erase(std::uint64_t erasures) const override;
    [[nodiscard]] std::uint64_t losses() const override { return losses_; }
    [[nodiscard]] std::uint64_t bytes() const override { return bytes_; }
    void leave_free(std::uint64_t bytes, bool is_urgent) override;

    [[nodiscard]] Wake& answered() { return answered_; }
    [[nodiscard]] HistoryFigures figures() const;

  private:
    static constexpr int queued_blocks_max = 2;

    void post(JobThread::Job job);
    [[nodiscard]] Duration idle_timeout() const;
    void after_job();
    void continue_erasure();
    void publish_figures();
    [[nodiscard]] HistoryBounds bounds() const;
    [[nodiscard]] Result<void> trim();
    [[nodiscard]] Result<void> store(wire::HistoryBlock block);
    [[nodiscard]] node::HistoryAnswer answer(const node::HistoryQuery& query);
    void report(const Result<void>& result);

    // Only the thread uses these.
    HistoryFiles files_;
    const HistoryBounds bounds_;
    Compressor compressor_;
    HistoryReader reader_{files_};
    HistoryEraser eraser_{files_, compressor_};
    HistoryExchange exchange_{files_, reader_, compressor_};
    AgeGuard age_guard_;
    std::uint64_t incomplete_blocks_ = 0;  // Number of blocks that follow a gap, or lack times.
    Instant next_erasure_step_{};
    bool waits_for_age_ = false;
    Instant next_sync_{};
    Revision submitted_end_;  // If the files end earlier, the history ends with a gap.
    LogGate failure_gate_{std::chrono::minutes{10}}, gap_gate_{std::chrono::minutes{1}},
        early_loss_gate_{std::chrono::minutes{1}};

    const Revision end_at_start_ = files_.end();
    std::atomic<int> queued_blocks_ = 0;
    std::atomic<std::uint64_t> disk_free_min_ = bounds_.disk_free_min;
    std::atomic<std::uint64_t> bytes_ = files_.bytes();
    std::atomic<std::uint64_t> losses_ = 0;
    Wake answered_;
    Instant next_urgent_trim_{};  // Only the loop thread uses it.

    mutable std::mutex mutex_;  // Guards the next two.
    std::vector<node::HistoryAnswer> answers_;
    HistoryFigures figures_;
    JobThread jobs_;
};

}  // namespace kvbus::storage
