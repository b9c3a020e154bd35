// Each completed operation starts the next one on the Client's thread, without a lock or a wake-up.
#include <utility>

#include "base/clock.h"
#include "kvbench/worker.h"

namespace kvbus::bench {
namespace {

class ClosedLoop final : public Worker, Connection::Listener {
  public:
    ClosedLoop(Source& source, Share share, Window& window)
        : started_(share.slots), meter_(window, Late::ignored), connection_(source, share, *this) {}

    // The first operation starts the others when it ends, so that all of them start on the Client's thread.
    std::future<void> start(Instant) override {
        auto drained = drained_.get_future();
        next(0, monotonic_now());
        return drained;
    }
    void stop() override { stopping_ = true; }
    [[nodiscard]] const Meter& meter() const override { return meter_; }

  private:
    void next(std::uint32_t slot, Instant now) {
        started_[slot] = now;
        if (stopping_.load(std::memory_order_relaxed) || !connection_.start(slot, now)) retire_slot();
    }

    void ended(std::uint32_t slot, const Error* error) override {
        const Instant now = monotonic_now();
        if (error == nullptr)
            meter_.succeeded(started_[slot], now);
        else
            meter_.failed(*error);
        if (!std::exchange(all_started_, true)) {
            // Where nothing works, going on would only count errors.
            if (error != nullptr) return retire_slot();
            active_slots_ = started_.size();
            for (std::uint32_t other = 1; other < started_.size(); ++other)
                next(other, now);
        }
        next(slot, now);
    }

    void retire_slot() {
        if (--active_slots_ == 0) drained_.set_value();
    }

    std::vector<Instant> started_;  // by slot
    std::size_t active_slots_ = 1;
    bool all_started_ = false;
    std::atomic<bool> stopping_{false};
    std::promise<void> drained_;
    Meter meter_;
    Connection connection_;  // Declared last, because its callbacks use the other members.
};

}  // namespace

std::unique_ptr<Worker> make_closed_loop(Source& source, Share share, Window& window) {
    return std::make_unique<ClosedLoop>(source, share, window);
}

}  // namespace kvbus::bench
