// getpid() without a system call. To notice a fork, libzmq calls it whenever it signals or asks one of its
// queues. That is 4 % of the latency of a single request.
#pragma once

namespace kvbus::kvd {

// From now on getpid() answers from memory, in all of this process. A child of fork() asks the kernel again.
// To be called before there are threads.
void remember_process_id();

}  // namespace kvbus::kvd
