#include "client/fork_detector.h"

#include <atomic>

#include <pthread.h>

#include "base/check.h"

namespace kvbus::client {
namespace {

std::atomic<std::uint32_t> process_generation = 0;  // Global, because fork handlers take no argument.

}  // namespace

ForkDetector::ForkDetector() : generation_(process_generation) {
    static const int failure = pthread_atfork(nullptr, nullptr, [] { ++process_generation; });
    KV_CHECK(failure == 0, "no memory for a fork handler");
}

bool ForkDetector::is_inherited() const {
    return generation_ != process_generation.load(std::memory_order_relaxed);
}

Error inherited_error() {
    return {
        Code::invalid_argument,
        "this client was made before fork() and works only in the parent; make a new client in the child"};
}

}  // namespace kvbus::client
