#include <cstddef>
#include <cstdlib>

#include <gtest/gtest.h>
#include <malloc.h>

#include "kvd/process_heap.h"

namespace kvbus::kvd {
namespace {

// A sanitizer brings its own malloc.
#if !defined(__SANITIZE_ADDRESS__) && !defined(__SANITIZE_THREAD__)

constexpr std::size_t freed_buffer_bytes = 16 << 20;

// The bytes of the heap at its peak.
std::size_t allocate_and_free(int buffers) {
    void* volatile buffer = std::malloc(freed_buffer_bytes);
    const std::size_t peak = buffers > 1 ? allocate_and_free(buffers - 1) : mallinfo2().arena;
    std::free(buffer);
    return peak;
}

TEST(FreedMemory, IsKeptForReuseUpToABound) {
    keep_freed_memory();
    const std::size_t before = mallinfo2().arena;
    EXPECT_GE(allocate_and_free(16), 16 * freed_buffer_bytes);
    EXPECT_GE(mallinfo2().keepcost, 4 * freed_buffer_bytes);
    EXPECT_LT(mallinfo2().arena, before + 5 * freed_buffer_bytes);
}

#endif

}  // namespace
}  // namespace kvbus::kvd
