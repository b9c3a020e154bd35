// The memory of values, which can be defragmented. Owned by the History.
//
// A general allocator cannot move blocks, so a change in value sizes leaves holes that nothing fills: a state
// of 350 MiB then peaked at 641 MiB with glibc and 752 MiB with jemalloc, against 419 MiB here. Each size
// class is one array of blocks, spread over slabs from malloc. Defragmentation moves the last value of an
// array into a hole, and frees a slab once it is empty. Tombstones, which are short-lived, and large values,
// whose holes are whole pages, come from malloc directly.
//
// Invariant: a hole has version 0, and is in its class's chain of holes.
#pragma once

#include <array>
#include <cstdint>
#include <cstdlib>
#include <functional>
#include <memory>
#include <string_view>
#include <vector>

#include "machine/chain.h"

namespace kvbus::machine {

class ValueHeap {
  public:
    ValueHeap() = default;
    ValueHeap(const ValueHeap&) = delete;
    ValueHeap& operator=(const ValueHeap&) = delete;

    [[nodiscard]] Value* make(std::string_view content);  // The value has version 1.
    [[nodiscard]] static Value* make_tombstone() { return make_with<Value>({}); }
    void destroy(Value* value);

    // Closes about `bytes` of holes, and updates the version chains. `on_moved` updates other pointers.
    using OnMoved = std::function<void(const Value* from, Value* to)>;
    void defragment(std::uint64_t bytes, const OnMoved& on_moved);
    [[nodiscard]] std::uint64_t hole_bytes() const { return hole_bytes_; }

  private:
    struct Slab {
        struct Free {
            void operator()(char* memory) const { std::free(memory); }
        };
        std::unique_ptr<char[], Free> memory;  // From malloc, since operator new may round a size up.
        std::size_t capacity = 0;              // Both sizes are in bytes.
        std::size_t used = 0;
    };
    struct SizeClass {
        Value* holes = nullptr;
        std::vector<Slab> slabs;  // All but the last are full.
        std::size_t bytes = 0;
    };

    [[nodiscard]] void* take_block(std::size_t size_class);
    void drop_last_block(std::size_t size_class, const OnMoved& on_moved);
    void remove_hole(Value* hole, std::size_t bytes);

    std::array<SizeClass, 256> classes_;
    std::uint64_t hole_bytes_ = 0;
};

}  // namespace kvbus::machine
