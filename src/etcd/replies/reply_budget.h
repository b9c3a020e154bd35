// The memory that all large replies of a kvetcd share. Any thread; a Claim belongs to one at a time.
//
// Invariant: at most one claim waits for memory, so replies that are half built never wait for each other.
// Spare mappings take only what is not claimed.
#pragma once

#include <atomic>
#include <condition_variable>
#include <cstddef>
#include <mutex>

#include "base/time.h"
#include "etcd/replies/spare_mappings.h"
#include "etcd/rpc/errors.h"

namespace kvbus::etcd {

constexpr Duration budget_wait_max = std::chrono::seconds{3};
constexpr KnownError budget_exhausted{
    GrpcCode::resource_exhausted,
    "kvbus: other large replies fill max-reply-memory; try again, or raise that setting"};

class ReplyBudget {
  public:
    explicit ReplyBudget(std::size_t capacity) : capacity_(capacity) {}
    void set_capacity(std::size_t capacity);  // Claims keep what they have.
    [[nodiscard]] std::size_t capacity() const { return capacity_; }

    // A share of the budget, which it gives back when it is destroyed.
    class Claim {
      public:
        explicit Claim(ReplyBudget& budget) : budget_(budget) {}
        ~Claim() { resize(0); }
        Claim(const Claim&) = delete;
        Claim& operator=(const Claim&) = delete;

        // Returns false if the bytes are not free, or if another claim waits for them.
        [[nodiscard]] bool grow(std::size_t bytes);
        // Between these two, grow() waits up to budget_wait_max. The first blocks while another claim has
        // that right, so this claim must be empty.
        void take_right_to_wait() { right_to_wait_ = std::unique_lock(budget_.right_to_wait_); }
        void yield_right_to_wait() { right_to_wait_ = {}; }
        // May overdraw the budget, for memory that is in use already.
        void resize(std::size_t bytes);

        [[nodiscard]] std::size_t bytes() const { return bytes_; }
        [[nodiscard]] std::size_t bytes_max() const { return budget_.capacity_; }
        [[nodiscard]] SpareMappings& spares() const { return budget_.spares_; }

      private:
        ReplyBudget& budget_;
        std::size_t bytes_ = 0;
        std::unique_lock<std::mutex> right_to_wait_;
    };

    // Returns true once after each period of use, when no claim has changed since the previous call.
    [[nodiscard]] bool has_become_idle();
    void release_idle_spares(Instant now) { spares_.tick(now); }

  private:
    std::atomic<std::size_t> capacity_;
    SpareMappings spares_;
    std::mutex right_to_wait_;
    std::mutex mutex_;  // It guards all fields below.
    std::condition_variable freed_;
    std::size_t claimed_ = 0;
    std::size_t awaited_ = 0;
    bool is_busy_ = false;
    bool was_busy_ = false;
};

}  // namespace kvbus::etcd
