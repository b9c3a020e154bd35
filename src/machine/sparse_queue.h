// A queue whose items keep their positions, and in which many positions can be reserved at once: a block of
// them gets its memory when the first is set. Not thread-safe.
//
// Invariant: the ring's size is a power of two, and above the number of blocks from first() to end().
#pragma once

#include <array>
#include <bit>
#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

namespace kvbus::machine {

template <class Item>
class SparseQueue {
  public:
    using Position = std::uint64_t;

    [[nodiscard]] Position first() const { return first_; }
    [[nodiscard]] Position end() const { return end_; }
    [[nodiscard]] bool empty() const { return first_ == end_; }

    // The position must have been set.
    [[nodiscard]] const Item& operator[](Position at) const {
        return (*ring_[at / block_items & mask_])[at % block_items];
    }

    // Adds positions at the end, and returns the first of them.
    Position reserve(std::uint64_t count) {
        const std::uint64_t blocks = (end_ + count - first_) / block_items + 2;
        if (blocks > mask_) [[unlikely]]
            grow(std::bit_ceil(blocks + 1));
        return std::exchange(end_, end_ + count);
    }
    void set(Position at, const Item& item) {
        auto& block = ring_[at / block_items & mask_];
        if (!block) [[unlikely]]
            block = spare_ ? std::move(spare_) : std::make_unique<Block>();
        (*block)[at % block_items] = item;
    }
    void pop_front() {
        if (++first_ % block_items == 0) spare_ = std::move(ring_[(first_ / block_items - 1) & mask_]);
    }

  private:
    static constexpr std::uint64_t block_items = 256;
    using Block = std::array<Item, block_items>;
    using Ring = std::vector<std::unique_ptr<Block>>;

    void grow(std::uint64_t blocks) {
        Ring larger(blocks);
        for (std::uint64_t block = first_ / block_items; block * block_items < end_; ++block)
            larger[block % blocks] = std::move(ring_[block & mask_]);
        ring_ = std::move(larger);
        mask_ = blocks - 1;
    }

    Ring ring_;
    std::uint64_t mask_ = 0;
    std::unique_ptr<Block> spare_;  // A queue of steady length allocates nothing.
    Position first_ = 0;
    Position end_ = 0;
};

}  // namespace kvbus::machine
