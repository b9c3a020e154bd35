// Makes malloc give back what the nodes' answers for large replies have left in its arenas. Any thread.
#pragma once

#include <malloc.h>

namespace kvbus::etcd {

// After one large answer, glibc would raise these thresholds and keep up to 64 MiB for each thread.
inline void bound_idle_heap() {
    mallopt(M_MMAP_THRESHOLD, 4 << 20);
    mallopt(M_TRIM_THRESHOLD, 8 << 20);
}

inline void return_free_heap() {
    malloc_trim(0);
}

}  // namespace kvbus::etcd
