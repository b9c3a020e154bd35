// Compresses, writes and reads the history on disk, on a thread of its own. All calls come from the loop
// thread.
//
// No error of this disk ends the member. The affected revisions become a gap.
#pragma once

#include <atomic>
#include <condition_variable>
#include <deque>
#include <mutex>
#include <thread>

#include "base/wake.h"
#include "node/history/history_store.h"
#include "storage/history/history_reader.h"

namespace kvbus::storage {

struct HistoryFigures {
    std::uint64_t bytes = 0;
    // The history has no gap from this revision on, which was applied at this time. None: it is empty.
    Revision first{};
    std::chrono::milliseconds first_time{};
};

class HistoryThread final : public node::HistoryStore {
  public:
    HistoryThread(HistoryFiles files, const HistoryBounds& bounds);
    ~HistoryThread() override;  // Stores the queued blocks.

    [[nodiscard]] Revision end_at_start() const override { return end_at_start_; }
    [[nodiscard]] std::chrono::milliseconds time_of_day() const override;
    [[nodiscard]] bool takes_block() const override { return queued_blocks_ < queued_blocks_max; }
    void append(wire::HistoryBlock block) override;
    void ask(node::HistoryQuery query) override;
    [[nodiscard]] std::vector<node::HistoryAnswer> take_answers() override;

    [[nodiscard]] Wake& answered() { return answered_; }
    void set_bounds(const HistoryBounds& bounds);
    [[nodiscard]] HistoryFigures figures() const;

  private:
    static constexpr int queued_blocks_max = 2;
    using Job = std::variant<wire::HistoryBlock, node::HistoryQuery>;

    void push(Job job);
    void run();
    [[nodiscard]] Result<void> store(const wire::HistoryBlock& block, const HistoryBounds& bounds);
    [[nodiscard]] node::HistoryAnswer answer(const node::HistoryQuery& query);
    void report(const Result<void>& result);

    // Only the thread uses these.
    HistoryFiles files_;
    BlockCodec codec_;
    HistoryReader reader_{files_, codec_};
    Instant next_sync_{};
    Revision submitted_end_;  // If the files end earlier, the history ends with a gap.
    LogGate failure_gate_{std::chrono::minutes{10}}, gap_gate_{std::chrono::minutes{1}};

    const Revision end_at_start_ = files_.end();
    std::atomic<int> queued_blocks_ = 0;
    Wake answered_;

    mutable std::mutex mutex_;  // Guards all that follows.
    std::condition_variable has_job_;
    std::deque<Job> jobs_;
    std::vector<node::HistoryAnswer> answers_;
    HistoryBounds bounds_;
    HistoryFigures figures_;
    bool is_closing_ = false;
    std::thread thread_;
};

}  // namespace kvbus::storage
