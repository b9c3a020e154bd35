#include "client/loop_gate.h"

#include <utility>

namespace kvbus::client {

Result<void> LoopGate::enqueue(const Operation& operation, Callback& done, const Route& route) {
    if (is_inherited()) return inherited_error();
    const std::lock_guard lock(mutex_);
    if (loop_ == nullptr) return Error{Code::closed, "the client was closed"};
    return loop_->enqueue(operation, done, route);
}

void LoopGate::call_at(Instant due, std::function<void()> call) {
    const std::lock_guard lock(mutex_);
    if (loop_ != nullptr) loop_->call_at(due, std::move(call));
}

void LoopGate::close() {
    if (is_inherited()) return;
    const std::lock_guard lock(mutex_);
    loop_ = nullptr;
}

}  // namespace kvbus::client
