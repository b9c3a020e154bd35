// What malloc does with memory that was freed.
#pragma once

namespace kvbus::kvd {

// Keeps up to so much at the top of the heap for reuse. By default malloc gives large buffers back to the
// kernel, and the next frame or chunk waits for fresh pages: milliseconds for each on a virtual machine.
void keep_freed_memory(int kept_bytes = 64 << 20);

}  // namespace kvbus::kvd
