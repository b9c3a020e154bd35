#include "kvd/freed_memory.h"

#include <malloc.h>

namespace kvbus::kvd {

// By default the two thresholds are the highest that glibc would choose by itself. With the padding, a trim
// gives back only what exceeds them.
void keep_freed_memory(int kept_bytes) {
    mallopt(M_MMAP_THRESHOLD, kept_bytes / 2);
    mallopt(M_TRIM_THRESHOLD, kept_bytes);
    mallopt(M_TOP_PAD, kept_bytes);
}

}  // namespace kvbus::kvd
