#include "machine/memory/value_heap.h"

#include <algorithm>
#include <bit>
#include <cstring>

#ifdef __SANITIZE_ADDRESS__
#include <sanitizer/asan_interface.h>
#endif

namespace kvbus::machine {
namespace {

constexpr std::size_t block_bytes_max = 64 << 10;
constexpr std::size_t slab_bytes_max = 256 << 10;
constexpr std::size_t slab_share = 32;  // A class grows by this fraction, which bounds its unused end.

// Blocks grow in steps of 16 bytes up to 1 KiB, and then in 32 steps for each doubling.
constexpr std::size_t size_class_of(std::size_t bytes) {
    const std::size_t units = (bytes - 1) / 16;
    const std::size_t shift = std::bit_width(units / 64);
    return 32 * shift + (units >> shift);
}

constexpr std::size_t block_bytes_of(std::size_t size_class) {
    const std::size_t shift = std::max<std::size_t>(size_class / 32, 1) - 1;
    return 16 * ((size_class - 32 * shift + 1) << shift);
}

static_assert(size_class_of(block_bytes_max) == 255 && block_bytes_of(255) == block_bytes_max);

// Lets AddressSanitizer see a use of a destroyed value's content.
void set_poisoned([[maybe_unused]] Value* hole, [[maybe_unused]] std::size_t bytes,
                  [[maybe_unused]] bool is_poisoned) {
#ifdef __SANITIZE_ADDRESS__
    (is_poisoned ? __asan_poison_memory_region : __asan_unpoison_memory_region)(hole + 1,
                                                                                bytes - sizeof(Value));
#endif
}

}  // namespace

inline void ValueHeap::remove_hole(Value* hole, std::size_t bytes) {
    *hole->link = hole->older;
    if (hole->older != nullptr) hole->older->link = hole->link;
    hole_bytes_ -= bytes;
    set_poisoned(hole, bytes, false);
}

inline void* ValueHeap::take_block(std::size_t size_class) {
    auto& [holes, slabs, class_bytes] = classes_[size_class];
    const std::size_t bytes = block_bytes_of(size_class);
    if (Value* hole = holes) {
        remove_hole(hole, bytes);
        return hole;
    }
    if (slabs.empty() || slabs.back().used == slabs.back().capacity) {
        const std::size_t capacity =
            std::clamp(class_bytes / slab_share, bytes, slab_bytes_max) / bytes * bytes;
        slabs.push_back({{static_cast<char*>(std::malloc(capacity)), Slab::Free{}}, capacity});
        KV_CHECK(slabs.back().memory != nullptr, "out of memory");
        class_bytes += capacity;
    }
    Slab& slab = slabs.back();
    slab.used += bytes;
    return &slab.memory[slab.used - bytes];
}

Value* ValueHeap::make(std::string_view content) {
    const std::size_t bytes = sizeof(Value) + content.size();
    Value* value = bytes > block_bytes_max ? make_with<Value>(content)
                                           : make_in<Value>(take_block(size_class_of(bytes)), content);
    value->version = 1;
    return value;
}

void ValueHeap::destroy(Value* value) {
    const std::size_t bytes = sizeof(Value) + value->size;
    if (value->is_tombstone() || bytes > block_bytes_max) return std::free(value);
    const std::size_t size_class = size_class_of(bytes);
    value->version = 0;
    value->push_onto(classes_[size_class].holes);
    hole_bytes_ += block_bytes_of(size_class);
    set_poisoned(value, block_bytes_of(size_class), true);
}

void ValueHeap::defragment(std::uint64_t bytes, const OnMoved& on_moved) {
    const std::uint64_t target = hole_bytes_ - std::min(hole_bytes_, bytes);
    // Large blocks first: they free the most for one move.
    for (std::size_t size_class = classes_.size(); size_class-- > 0;) {
        while (hole_bytes_ > target && classes_[size_class].holes != nullptr)
            drop_last_block(size_class, on_moved);
    }
}

void ValueHeap::drop_last_block(std::size_t size_class, const OnMoved& on_moved) {
    auto& [holes, slabs, class_bytes] = classes_[size_class];
    const std::size_t bytes = block_bytes_of(size_class);
    Slab& slab = slabs.back();
    slab.used -= bytes;
    auto* const last = reinterpret_cast<Value*>(&slab.memory[slab.used]);
    Value* const hole = last->version == 0 ? last : holes;
    remove_hole(hole, bytes);
    if (hole != last) {
        std::memcpy(hole, last, sizeof(Value) + last->size);
        *hole->link = hole;
        if (hole->older != nullptr) hole->older->link = &hole->older;
        on_moved(last, hole);
    }
    if (slab.used > 0) return;
    class_bytes -= slab.capacity;
    slabs.pop_back();
}

}  // namespace kvbus::machine
