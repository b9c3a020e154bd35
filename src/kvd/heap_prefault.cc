#include "kvd/heap_prefault.h"

#include <chrono>
#include <cstddef>
#include <cstdint>

#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "kvd/freed_memory.h"

namespace kvbus::kvd {
namespace {

constexpr std::uintptr_t huge_page_bytes = 2 << 20;
constexpr std::uintptr_t small_heap_bytes = 64 << 20;
constexpr int lead_bytes = 32 << 20;  // by which the heap grows at once

// Not sbrk(0), which reads a variable of malloc without its lock.
std::uintptr_t heap_end() {
    return static_cast<std::uintptr_t>(syscall(SYS_brk, 0)) / huge_page_bytes * huge_page_bytes;
}

// The call changes no byte, and fails without harm where the heap has shrunk meanwhile.
void follow_heap(const std::stop_token& stop, std::uintptr_t next) {
    while (!stop.stop_requested()) {
        if (next < heap_end()) {
            syscall(SYS_madvise, next, huge_page_bytes, MADV_POPULATE_WRITE);
            next += huge_page_bytes;
        } else {
            std::this_thread::sleep_for(std::chrono::milliseconds{1});
        }
    }
}

}  // namespace

std::jthread prefault_heap() {
    if (std::thread::hardware_concurrency() < 2) return {};
    keep_freed_memory(lead_bytes);
    return std::jthread(follow_heap, heap_end() + small_heap_bytes);
}

}  // namespace kvbus::kvd
