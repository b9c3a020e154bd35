#include "kvd/heap_prefault.h"

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <memory>
#include <vector>

#include <gtest/gtest.h>
#include <sys/mman.h>

#include "base/clock.h"

namespace kvbus::kvd {
namespace {

// A sanitizer brings its own malloc.
#if !defined(__SANITIZE_ADDRESS__) && !defined(__SANITIZE_THREAD__)

bool is_resident(char* page) {
    unsigned char state = 0;
    return mincore(page, 1, &state) == 0 && (state & 1) != 0;
}

TEST(HeapPrefault, BringsInPagesThatNobodyHasTouchedAndChangesNone) {
    constexpr std::size_t alignment = 64 << 10, buffer_bytes = 8 << 20;
    const std::jthread prefault = prefault_heap();
    std::vector<std::unique_ptr<char, decltype(&std::free)>> buffers;
    for (int i = 0; i < 32; ++i)
        *buffers.emplace_back(static_cast<char*>(std::aligned_alloc(alignment, buffer_bytes)), std::free) =
            'x';

    char* const own = buffers.front().get() + buffer_bytes / 2;
    const bool is_possible = madvise(own, 1, MADV_POPULATE_WRITE) == 0 && is_resident(own) &&
                             std::thread::hardware_concurrency() > 1;
    char* const untouched = buffers.back().get() + buffer_bytes / 2;
    const Instant deadline = monotonic_now() + std::chrono::seconds{30};
    while (is_possible && !is_resident(untouched) && monotonic_now() < deadline)
        std::this_thread::yield();
    EXPECT_EQ(is_resident(untouched), is_possible);
    EXPECT_TRUE(std::ranges::all_of(buffers, [](const auto& buffer) { return *buffer == 'x'; }));
}

#endif

}  // namespace
}  // namespace kvbus::kvd
