// Configures how much freed memory malloc retains.
#pragma once

namespace kvbus::kvd {

// Keeps up to `kept_bytes` at the top of the heap for reuse. By default malloc returns large buffers to the
// kernel, and the next frame or chunk waits for fresh pages: milliseconds for each on a virtual machine.
// Without this call, tools/compare measured 10 % more CPU with 1,000 calls in flight, and with 8 KiB values.
void keep_freed_memory(int kept_bytes = 64 << 20);

}  // namespace kvbus::kvd
