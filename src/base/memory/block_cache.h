// Reuses the memory that a busy thread has just freed.
//
// glibc keeps seven blocks of each size up to 1 KiB for a thread. It sorts all others into shared bins, among
// the holes between long-lived records, and the search of those bins misses the processor's cache at each
// step. A batch of requests frees hundreds of blocks that the next batch needs again.
//
// While a BlockCache exists, operator new and delete (cached_new.cc) use it on the thread that has created
// it. Every block comes from malloc, so any thread may free any block, with or without a cache.
#pragma once

#include <algorithm>
#include <array>
#include <bit>
#include <cstddef>
#include <cstdlib>
#include <new>
#include <utility>

#include <malloc.h>

#include "base/time.h"

namespace kvbus {

class BlockCache {
  public:
    // The limit of one thread, however large the memory budget is.
    static constexpr std::size_t useful_bytes = 4 << 20;

    explicit BlockCache(std::size_t bytes_max) : outer_(std::exchange(current_, this)) { limit(bytes_max); }
    ~BlockCache() {
        current_ = outer_;
        release();
    }
    BlockCache(const BlockCache&) = delete;
    BlockCache& operator=(const BlockCache&) = delete;

    [[nodiscard]] static BlockCache* of_this_thread() { return current_; }

    // Returns nullptr if malloc does.
    [[nodiscard]] void* allocate(std::size_t bytes) {
        if (bytes > block_bytes_of(class_count - 1)) return std::malloc(bytes);
        const std::size_t size_class = bytes <= block_bytes_of(0) ? 0 : class_within(bytes - 1) + 1;
        FreeList& list = lists_[size_class];
        const std::size_t block_bytes = block_bytes_of(size_class);
        if (list.first == nullptr) return std::malloc(block_bytes);
        list.bytes -= block_bytes;
        bytes_ -= block_bytes;
        return std::exchange(list.first, list.first->next);
    }

    void deallocate(void* block) {
        const std::size_t usable_bytes = malloc_usable_size(block);
        if (usable_bytes < block_bytes_of(0) || usable_bytes >= block_bytes_of(class_count))
            return std::free(block);
        const std::size_t size_class = class_within(usable_bytes);
        FreeList& list = lists_[size_class];
        const std::size_t block_bytes = block_bytes_of(size_class);
        if (list.bytes + block_bytes > bytes_max_ / class_share || bytes_ + block_bytes > bytes_max_)
            return std::free(block);
        list.bytes += block_bytes;
        bytes_ += block_bytes;
        list.first = new (block) FreeBlock{list.first};
    }

    void limit(std::size_t bytes_max) {
        bytes_max_ = std::min(bytes_max, useful_bytes);
        if (bytes_ > bytes_max_) release();
    }

    // Call it at least once a second. A kept block keeps its whole page from returning to the system, and the
    // sizes of an earlier load would take the space of the present ones.
    void expire(Instant now) {
        if (now < expiry_) return;
        expiry_ = now + std::chrono::seconds{1};
        release();
    }

    void release() {
        for (FreeList& list : lists_) {
            while (list.first != nullptr)
                std::free(std::exchange(list.first, list.first->next));
            list.bytes = 0;
        }
        bytes_ = 0;
    }

    [[nodiscard]] std::size_t bytes() const { return bytes_; }

  private:
    struct FreeBlock {
        FreeBlock* next;
    };
    struct FreeList {
        FreeBlock* first = nullptr;
        std::size_t bytes = 0;
    };

    // Sizes grow in steps of 16 bytes up to 256, and then in 8 steps for each doubling, up to 256 KiB.
    // glibc's blocks have 8 usable bytes beyond a multiple of 16.
    static constexpr std::size_t class_count = 96, step_bytes = 16, steps = 8, tail_bytes = 8;
    // A thread that frees what another allocates would otherwise fill its cache with one size.
    static constexpr std::size_t class_share = 8;

    static constexpr std::size_t block_bytes_of(std::size_t size_class) {
        const std::size_t shift = std::max<std::size_t>((size_class + 1) / steps, 1) - 1;
        return step_bytes * ((size_class + 1 - steps * shift) << shift) + tail_bytes;
    }
    // The largest class whose blocks have at most `bytes`.
    static constexpr std::size_t class_within(std::size_t bytes) {
        const std::size_t units = (bytes - tail_bytes) / step_bytes;
        const std::size_t shift = std::bit_width(units / (2 * steps));
        return steps * shift + (units >> shift) - 1;
    }

    static constinit inline thread_local BlockCache* current_ = nullptr;

    BlockCache* const outer_;
    std::array<FreeList, class_count> lists_{};
    std::size_t bytes_ = 0;
    std::size_t bytes_max_ = 0;
    Instant expiry_{};
};

}  // namespace kvbus
