#include "base/memory/block_cache.h"

#include <set>
#include <thread>
#include <vector>

#include <gtest/gtest.h>

namespace kvbus {
namespace {

using namespace std::chrono_literals;

void free_new_blocks(BlockCache& cache, std::size_t count, std::size_t bytes) {
    std::vector<void*> blocks(count);
    for (void*& block : blocks)
        block = cache.allocate(bytes);
    for (void* block : blocks)
        cache.deallocate(block);
}

TEST(BlockCaches, EverySizeGetsEnoughAndWastesAtMostAnEighth) {
    BlockCache cache(BlockCache::useful_bytes);
    for (std::size_t bytes = 0; bytes < 300'000; bytes += 1 + bytes / 200) {
        // This block is as small as malloc makes it, like one from a thread without a cache.
        cache.deallocate(std::malloc(bytes + 1));
        for (const std::size_t wanted : {bytes + 17, bytes}) {
            void* const block = cache.allocate(wanted);
            ASSERT_GE(malloc_usable_size(block), wanted);
            cache.deallocate(block);
        }
        cache.release();
        void* const block = cache.allocate(bytes);
        const std::size_t mapped_page = bytes > 100'000 ? 4096 : 0;
        ASSERT_LE(malloc_usable_size(block), bytes + bytes / 8 + 48 + mapped_page);
        cache.deallocate(block);
    }
}

TEST(BlockCaches, TheLastFreedBlockOfASizeIsReusedFirstAndOnlyOnce) {
    BlockCache cache(BlockCache::useful_bytes);
    void* const first = cache.allocate(10'000);
    void* const second = cache.allocate(10'000);
    cache.deallocate(first);
    cache.deallocate(second);
    EXPECT_GE(cache.bytes(), 20'000U);
    const std::vector again{cache.allocate(9'990), cache.allocate(10'010), cache.allocate(10'000)};
    EXPECT_EQ(again[0], second);
    EXPECT_EQ(again[1], first);
    EXPECT_EQ(std::set(again.begin(), again.end()).size(), 3U);
    EXPECT_EQ(cache.bytes(), 0U);
    for (void* block : again)
        cache.deallocate(block);
    EXPECT_GE(cache.bytes(), 30'000U);
}

TEST(BlockCaches, OneSizeTakesAnEighthAndAllSizesNoMoreThanTheLimit) {
    BlockCache cache(80'000);
    free_new_blocks(cache, 100, 1000);
    EXPECT_GT(cache.bytes(), 8'000U);
    EXPECT_LE(cache.bytes(), 10'000U);
    for (std::size_t bytes = 100; bytes < 5000; bytes += 100)
        free_new_blocks(cache, 100, bytes);
    EXPECT_GT(cache.bytes(), 70'000U);
    EXPECT_LE(cache.bytes(), 80'000U);
    cache.limit(10'000);
    EXPECT_LE(cache.bytes(), 10'000U);
}

TEST(BlockCaches, ALargeBudgetDoesNotMakeALargeCache) {
    BlockCache cache(1 << 30);
    free_new_blocks(cache, 100, 60'000);
    EXPECT_LE(cache.bytes(), BlockCache::useful_bytes / 8);
    cache.release();
    free_new_blocks(cache, 1, 300'000);
    cache.deallocate(nullptr);
    EXPECT_EQ(cache.bytes(), 0U);
    free_new_blocks(cache, 1, 60'000);
    EXPECT_GE(cache.bytes(), 60'000U);
}

TEST(BlockCaches, BlocksAreKeptForASecond) {
    BlockCache cache(BlockCache::useful_bytes);
    const Instant start = Instant{} + 1h;
    cache.expire(start);
    free_new_blocks(cache, 10, 100);
    cache.expire(start + 999ms);
    EXPECT_GT(cache.bytes(), 0U);
    cache.expire(start + 1s);
    EXPECT_EQ(cache.bytes(), 0U);
}

TEST(BlockCaches, ACacheServesItsOwnThreadWhileItExists) {
    {
        const BlockCache cache(1000);
        EXPECT_EQ(BlockCache::of_this_thread(), &cache);
        std::thread([] { EXPECT_EQ(BlockCache::of_this_thread(), nullptr); }).join();
    }
    EXPECT_EQ(BlockCache::of_this_thread(), nullptr);
}

}  // namespace
}  // namespace kvbus
