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
        Turn(UploadQueue& queue, std::function<void()> wake)
            : queue_(queue), wake_(std::move(wake)), place_(queue.turns_.insert(queue.turns_.end(), this)) {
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
        std::function<void()> wake_;
        std::list<Turn*>::iterator place_;
        bool has_begun_ = false;
        int ticks_ = 0;  // It counts from the beginning of the turn.
    };

    void tick(std::size_t turns_at_once) {
        turns_at_once_ = turns_at_once;
        turns_.remove_if([](Turn* turn) { return turn->has_begun_ && ++turn->ticks_ == ticks_per_turn; });
        begin_turns();
    }

  private:
    void begin_turns() {
        std::size_t count = 0;
        for (auto turn = turns_.begin(); turn != turns_.end() && count < turns_at_once_; ++turn, ++count)
            if (!std::exchange((*turn)->has_begun_, true)) (*turn)->wake_();
    }

    std::list<Turn*> turns_;
    std::size_t turns_at_once_ = 1;
};

}  // namespace kvbus::etcd
