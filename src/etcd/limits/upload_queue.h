// While memory for requests is scarce, connections take turns to upload one large message each. Otherwise
// each would hold a part of a message, and none could finish. Pure; owned by the loop thread.
#pragma once

#include <cstddef>
#include <functional>
#include <list>
#include <utility>

namespace kvbus::etcd {

class UploadQueue {
  public:
    // A longer upload continues, but no longer blocks the others.
    static constexpr int ticks_per_turn = 4;

    class Turn {
      public:
        // `wake` is called when the turn begins, and must neither add nor end a turn.
        Turn(UploadQueue& queue, std::size_t bytes, std::function<void()> wake)
            : queue_(queue),
              bytes_(bytes),
              wake_(std::move(wake)),
              place_(queue.turns_.insert(queue.turns_.end(), this)) {
            queue_.begin_turns();
        }
        ~Turn() {
            if (ticks_ < ticks_per_turn) queue_.turns_.erase(place_);
            queue_.begin_turns();
        }
        Turn(const Turn&) = delete;
        Turn& operator=(const Turn&) = delete;

        [[nodiscard]] bool has_begun() const { return has_begun_; }

      private:
        friend class UploadQueue;

        UploadQueue& queue_;
        std::size_t bytes_;  // of the whole message
        std::function<void()> wake_;
        std::list<Turn*>::iterator place_;
        bool has_begun_ = false;
        int ticks_ = 0;  // It counts from the beginning of the turn.
    };

    void tick(std::size_t bytes_at_once) {
        bytes_at_once_ = bytes_at_once;
        turns_.remove_if([](Turn* turn) { return turn->has_begun_ && ++turn->ticks_ == ticks_per_turn; });
        begin_turns();
    }

  private:
    void begin_turns() {
        std::size_t bytes = 0;
        for (Turn* turn : turns_) {
            bytes += turn->bytes_;
            if (bytes > bytes_at_once_ && turn != turns_.front()) return;
            if (!std::exchange(turn->has_begun_, true)) turn->wake_();
        }
    }

    std::list<Turn*> turns_;
    std::size_t bytes_at_once_ = 0;
};

}  // namespace kvbus::etcd
