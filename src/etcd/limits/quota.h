// An amount that all connections share, and that a few of them cannot use up. Pure. Any thread; an
// account and its charges belong to one.
#pragma once

#include <atomic>
#include <cstddef>

namespace kvbus::etcd {

class Quota {
  public:
    // Users slow down above a quarter of the capacity, since data in flight cannot be stopped.
    static constexpr std::size_t scarce_divisor = 4;

    // A charge is the usage of one call, and its destructor releases the amount.
    class Charge {
      public:
        explicit Charge(Quota& quota) : quota_(quota) {}
        // `account` sums the charges of one connection, and must outlive them.
        Charge(Quota& quota, std::size_t& account) : quota_(quota), account_(&account) {}
        ~Charge() { set(0); }
        Charge(const Charge&) = delete;
        Charge& operator=(const Charge&) = delete;

        [[nodiscard]] std::size_t amount() const { return amount_; }
        void set(std::size_t amount) {
            if (amount == amount_) return;
            quota_.used_ += amount - amount_;
            if (account_ != nullptr) *account_ += amount - amount_;
            amount_ = amount;
        }
        [[nodiscard]] bool is_excessive() const {
            return amount_ > 0 && quota_.is_excessive(account_ != nullptr ? *account_ : amount_);
        }

      private:
        Quota& quota_;
        std::size_t* account_ = nullptr;
        std::size_t amount_ = 0;
    };

    explicit Quota(std::size_t capacity) : capacity_(capacity) {}
    [[nodiscard]] std::size_t used() const { return used_; }
    [[nodiscard]] std::size_t capacity() const { return capacity_; }
    void set_capacity(std::size_t capacity) { capacity_ = capacity; }
    [[nodiscard]] bool is_scarce() const { return used_ > capacity_ / scarce_divisor; }
    // The last quarter is only for connections that use a small part of what is still free.
    [[nodiscard]] bool is_excessive(std::size_t account) const {
        constexpr std::size_t small_part = 16;
        return used_ > capacity_ / 4 * 3 && used_ + account * small_part > capacity_;
    }
    // The last eighth is reserved for connections that use little.
    [[nodiscard]] bool is_in_reserve() const { return used_ > capacity_ / 8 * 7; }
    [[nodiscard]] bool is_exhausted() const { return used_ > capacity_; }

  private:
    std::atomic<std::size_t> capacity_;
    std::atomic<std::size_t> used_ = 0;
};

}  // namespace kvbus::etcd
