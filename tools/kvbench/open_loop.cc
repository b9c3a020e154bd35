// A thread starts the operations by a Schedule. An operation that finds no free slot waits for one, and the
// wait is part of its latency.
#include <algorithm>
#include <condition_variable>
#include <deque>
#include <numeric>

#include <sys/prctl.h>

#include "base/clock.h"
#include "kvbench/schedule.h"
#include "kvbench/worker.h"

namespace kvbus::bench {
namespace {

class OpenLoop final : public Worker, Connection::Listener {
  public:
    OpenLoop(Source& source, Share share, Window& window)
        : plan_(source.plan),
          share_(share),
          due_(share.slots),
          free_slots_(share.slots),
          meter_(window, Late::counted),
          connection_(source, share, *this) {
        std::iota(free_slots_.begin(), free_slots_.end(), 0);
    }

    std::future<void> start(Instant now) override {
        const Schedule schedule{now, plan_.rate, share_.connection,
                                static_cast<std::uint32_t>(plan_.connections.size())};
        return std::async(std::launch::async, [this, schedule] { run(schedule); });
    }

    void stop() override {
        const std::lock_guard lock{mutex_};
        stopped_ = std::min(stopped_, monotonic_now());
        changed_.notify_one();
    }

    [[nodiscard]] const Meter& meter() const override { return meter_; }

  private:
    using Lock = std::unique_lock<std::mutex>;

    void run(Schedule schedule) {
        prctl(PR_SET_TIMERSLACK, 1UL);  // the default of 50 us would be added to each latency
        Lock lock{mutex_};
        while (await_turn(lock, schedule) && send(lock, schedule.due()))
            schedule.advance();
        for (; stopped_ != never && schedule.send_time(plan_.tick) < stopped_; schedule.advance())
            meter_.unsent(schedule.due(), stopped_);
        slots_wanted_ = due_.size();
        changed_.wait(lock, [this] { return free_slots_.size() == due_.size(); });
    }

    // Waits for the next operation's time and for a free slot. Returns false when the load has stopped.
    bool await_turn(Lock& lock, const Schedule& schedule) {
        const auto stopped = [this] { return stopped_ != never; };
        const Duration early = schedule.send_time(plan_.tick) - monotonic_now();
        if (early > Duration{}) changed_.wait_for(lock, early, stopped);
        changed_.wait(lock, [&] { return stopped() || !free_slots_.empty(); });
        return !stopped();
    }

    // Returns false when the workload has no more operations.
    bool send(Lock& lock, Instant due) {
        const std::uint32_t slot = free_slots_.front();
        free_slots_.pop_front();
        due_[slot] = due;
        lock.unlock();  // a call that the Client refuses ends on this thread
        const bool started = connection_.start(slot, due);
        lock.lock();
        if (!started) free_slots_.push_back(slot);
        return started;
    }

    void ended(std::uint32_t slot, const Error* error) override {
        const Instant now = monotonic_now();
        const std::lock_guard lock{mutex_};
        if (error == nullptr)
            meter_.succeeded(due_[slot], now);
        else
            meter_.failed(*error);
        free_slots_.push_back(slot);
        if (free_slots_.size() == slots_wanted_) changed_.notify_one();
    }

    const Plan& plan_;
    const Share share_;
    std::mutex mutex_;  // Guards all members below, except the connection.
    std::condition_variable changed_;
    std::vector<Instant> due_;  // by slot
    std::deque<std::uint32_t> free_slots_;
    std::size_t slots_wanted_ = 1;  // the sending thread is woken when so many are free
    Instant stopped_ = never;
    Meter meter_;
    Connection connection_;  // Declared last, because its callbacks use the other members.
};

}  // namespace

std::unique_ptr<Worker> make_open_loop(Source& source, Share share, Window& window) {
    return std::make_unique<OpenLoop>(source, share, window);
}

}  // namespace kvbus::bench
