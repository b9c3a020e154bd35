// Measures the process, and returns freed memory to the system. Owned by the loop thread.
//
// By itself malloc only shortens the top of its heap. malloc_trim() also frees the pages in between, but
// stops all allocation meanwhile, splits the huge pages that values share with freed buffers, and pages that
// are needed again cost faults. So a trim waits until the memory that the node cannot account for exceeds
// what the budget lets malloc keep.
#pragma once

#include <cstdint>

#include "base/descriptor.h"
#include "base/memory/block_cache.h"
#include "base/time.h"
#include "node/memory/budget.h"
#include "node/ports.h"

namespace kvbus::kvd {

class ProcessHeap final : public node::ProcessMemory {
  public:
    explicit ProcessHeap(const node::MemoryBudget& budget);

    [[nodiscard]] std::uint64_t measure(std::uint64_t in_use, bool is_under_pressure) override;
    void return_freed() override;
    void set_budget(const node::MemoryBudget& budget);
    // Does the governor's work while the log is replayed.
    void replayed(machine::Machine& machine, std::uint64_t entry_bytes);

  private:
    [[nodiscard]] std::uint64_t anonymous_bytes() const;  // 0 without /proc

    node::MemoryBudget budget_;
    BlockCache block_cache_;
    const Descriptor statm_;
    std::uint64_t least_overhead_ = 0;    // since the last trim
    std::uint64_t unmeasured_bytes_ = 0;  // of replayed entries
    Instant trimmed_at_;
    Duration trim_took_{};
};

// Keeps up to `kept_bytes` at the top of the heap for reuse. By default malloc returns large buffers to the
// kernel, and the next frame or chunk waits for fresh pages: milliseconds for each on a virtual machine.
// Without this call, tools/compare measured 10 % more CPU with 1,000 calls in flight, and with 8 KiB values.
void keep_freed_memory(int kept_bytes = 64 << 20);

}  // namespace kvbus::kvd
