#include "kvd/process_heap.h"

#include <algorithm>
#include <array>
#include <cstdlib>
#include <ctime>

#include <fcntl.h>
#include <malloc.h>
#include <unistd.h>

#include "base/clock.h"
#include "node/reads/watch_failover.h"

namespace kvbus::kvd {
namespace {

constexpr std::uint64_t block_cache_share = 16;  // of the freed memory that the budget allows
constexpr int urgent_trim_share = 20;            // trims take at most this fraction of the time
constexpr int routine_trim_share = 200;
// Buffers that were in use at the last trim may be free by now, which no figure shows.
constexpr Duration routine_trim_interval = std::chrono::seconds{10};

// Time in which other processes ran must not delay the next trim.
Duration thread_time() {
    timespec time{};
    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
    return std::chrono::seconds{time.tv_sec} + std::chrono::nanoseconds{time.tv_nsec};
}

}  // namespace

ProcessHeap::ProcessHeap(const node::MemoryBudget& budget)
    : budget_(budget),
      block_cache_(budget.freed / block_cache_share),
      statm_(::open("/proc/self/statm", O_RDONLY | O_CLOEXEC)),
      trimmed_at_(monotonic_now()) {}

void ProcessHeap::set_budget(const node::MemoryBudget& budget) {
    budget_ = budget;
    block_cache_.limit(budget.freed / block_cache_share);
}

std::uint64_t ProcessHeap::anonymous_bytes() const {
    std::array<char, 128> text{};
    if (pread(statm_.fd(), text.data(), text.size() - 1, 0) <= 0) return 0;
    std::array<std::uint64_t, 3> pages{};
    char* at = text.data();
    for (std::uint64_t& count : pages)
        count = std::strtoull(at, &at, 10);
    const auto [mapped, resident, of_files] = pages;
    return (resident - of_files) * static_cast<std::uint64_t>(sysconf(_SC_PAGESIZE));
}

std::uint64_t ProcessHeap::measure(std::uint64_t in_use, bool is_under_pressure) {
    const Instant now = monotonic_now();
    block_cache_.expire(now);
    std::uint64_t resident = anonymous_bytes();
    const auto overhead = [&] { return resident - std::min(resident, in_use); };
    least_overhead_ = std::min(least_overhead_, overhead());
    const Duration since_trim = now - trimmed_at_;
    const bool is_urgent = is_under_pressure || overhead() > least_overhead_ + 2 * budget_.freed;
    const Duration wait = is_urgent ? urgent_trim_share * trim_took_
                                    : std::max(routine_trim_interval, routine_trim_share * trim_took_);
    const std::uint64_t tolerated = is_under_pressure ? budget_.freed / 2 : budget_.freed;
    if (since_trim < wait || overhead() < tolerated) return resident;
    return_freed();
    resident = anonymous_bytes();
    least_overhead_ = overhead();
    return resident;
}

void ProcessHeap::return_freed() {
    const Duration before = thread_time();
    block_cache_.release();
    malloc_trim(0);
    trim_took_ = thread_time() - before;
    trimmed_at_ = monotonic_now();
}

void ProcessHeap::replayed(machine::Machine& machine, std::uint64_t entry_bytes) {
    if (machine.hole_bytes() > budget_.holes) machine.defragment(machine.hole_bytes() - budget_.holes);
    machine.limit_retained_events(budget_.watch_cache);
    machine.retain_events_from(node::FailoverWindow::earliest(machine.revision()));
    unmeasured_bytes_ += entry_bytes;
    if (unmeasured_bytes_ < budget_.freed / 2) return;
    unmeasured_bytes_ = 0;
    static_cast<void>(measure(machine.memory_bytes(), false));
}

// By default the two thresholds are the highest that glibc would choose by itself. With the padding, a trim
// gives back only what exceeds them.
void keep_freed_memory(int kept_bytes) {
    mallopt(M_MMAP_THRESHOLD, kept_bytes / 2);
    mallopt(M_TRIM_THRESHOLD, kept_bytes);
    mallopt(M_TOP_PAD, kept_bytes);
}

}  // namespace kvbus::kvd
