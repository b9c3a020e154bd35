// getpid() without a system call. To notice a fork, libzmq calls it whenever it signals or asks one of its
// queues. That is 4 % of the latency of a single request.
#pragma once

namespace kvbus::kvd {

// Caches getpid() for the whole process, but not for a forked child. Call it before any thread starts.
void remember_process_id();

}  // namespace kvbus::kvd
