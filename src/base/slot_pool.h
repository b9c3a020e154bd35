// Reuses the memory of objects that are made and destroyed in large batches. malloc keeps only seven blocks
// of a size for each thread, and sorts the others into bins that all threads share. Owned by one thread.
#pragma once

#include <cstddef>
#include <memory>
#include <utility>
#include <vector>

#include "base/check.h"

namespace kvbus {

// All objects must have the same type, and be destroyed before the pool.
class SlotPool {
  public:
    explicit SlotPool(std::size_t free_slots_max) : free_max_(is_sanitized ? 0 : free_slots_max) {}
    ~SlotPool() {
        for (void* slot : free_)
            ::operator delete(slot);
    }
    SlotPool(const SlotPool&) = delete;
    SlotPool& operator=(const SlotPool&) = delete;

    template <class T, class... Arguments>
    [[nodiscard]] std::shared_ptr<T> make_shared(Arguments&&... arguments) {
        return std::allocate_shared<T>(Allocator<T>{this}, std::forward<Arguments>(arguments)...);
    }

  private:
#ifdef __SANITIZE_ADDRESS__
    static constexpr bool is_sanitized = true;  // A reused slot would hide a use after its release.
#else
    static constexpr bool is_sanitized = false;
#endif

    template <class T>
    struct Allocator {
        using value_type = T;

        explicit Allocator(SlotPool* owner) : pool(owner) {}
        template <class Other>
        explicit Allocator(const Allocator<Other>& other) : pool(other.pool) {}

        T* allocate(std::size_t count) { return static_cast<T*>(pool->take(count * sizeof(T))); }
        void deallocate(T* slot, std::size_t /*count*/) { pool->give_back(slot); }
        friend bool operator==(const Allocator&, const Allocator&) = default;

        SlotPool* pool;
    };

    void* take(std::size_t bytes) {
        KV_CHECK(slot_bytes_ == 0 || bytes == slot_bytes_, "a pool holds objects of one size");
        slot_bytes_ = bytes;
        if (free_.empty()) return ::operator new(bytes);
        void* const slot = free_.back();
        free_.pop_back();
        return slot;
    }
    void give_back(void* slot) {
        if (free_.size() == free_max_) return ::operator delete(slot);
        free_.push_back(slot);
    }

    const std::size_t free_max_;
    std::size_t slot_bytes_ = 0;
    std::vector<void*> free_;
};

}  // namespace kvbus
