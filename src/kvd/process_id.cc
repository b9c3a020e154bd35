#include "kvd/process_id.h"

#include <pthread.h>
#include <sys/syscall.h>
#include <unistd.h>

namespace kvbus::kvd {
namespace {

pid_t remembered_process_id = 0;

}  // namespace

void remember_process_id() {
    const auto forget = [] { remembered_process_id = 0; };
    if (pthread_atfork(nullptr, nullptr, forget) == 0) remembered_process_id = getpid();
}

}  // namespace kvbus::kvd

// This definition overrides the C library's.
extern "C" pid_t getpid() noexcept {
    const pid_t remembered = kvbus::kvd::remembered_process_id;
    return remembered != 0 ? remembered : static_cast<pid_t>(syscall(SYS_getpid));
}
