// Replaces operator new and delete with those that use the thread's BlockCache. Only the servers link this
// file: a library must not choose the allocator of its user's program. The forms for arrays and std::nothrow
// call these.
#include <cstdlib>
#include <new>

#include "base/memory/block_cache.h"

void* operator new(std::size_t bytes) {
    kvbus::BlockCache* const cache = kvbus::BlockCache::of_this_thread();
    for (;;) {
        if (void* block = cache != nullptr ? cache->allocate(bytes) : std::malloc(bytes)) return block;
        const std::new_handler handler = std::get_new_handler();
        if (handler == nullptr) throw std::bad_alloc();
        handler();
    }
}

void operator delete(void* block) noexcept {
    kvbus::BlockCache* const cache = kvbus::BlockCache::of_this_thread();
    cache != nullptr ? cache->deallocate(block) : std::free(block);
}

// The size that was asked for does not tell whether the allocating thread has rounded it up.
void operator delete(void* block, std::size_t /*bytes*/) noexcept {
    operator delete(block);
}
