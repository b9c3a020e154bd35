// While a node builds its map at the start, a second thread takes the page faults of the growing heap.
// Clearing fresh pages is a fifth of that work, and more where a hypervisor has to find them first.
//
// It does nothing for a small heap, on one core, or before Linux 5.14.
#pragma once

#include <thread>

namespace kvbus::kvd {

// Until the thread is destroyed. malloc_trim() then gives back the pages that it took too many.
[[nodiscard]] std::jthread prefault_heap();

}  // namespace kvbus::kvd
