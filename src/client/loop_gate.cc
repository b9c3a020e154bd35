#include "client/loop_gate.h"

#include <utility>

namespace kvbus::client {

LoopGate::LoopGate(Loop* loop, std::size_t watches) : shared_(std::make_shared<Shared>()) {
    shared_->loop = loop;
    shared_->watches_max = watches;
    shared_->watches.left = static_cast<std::ptrdiff_t>(watches);
}

std::shared_ptr<LoopGate> LoopGate::acting_as(Identity identity) const {
    auto gate = std::make_shared<LoopGate>(*this);
    gate->identity_ = std::make_shared<const Identity>(std::move(identity));
    return gate;
}

Result<void> LoopGate::enqueue(const Operation& operation, Callback& done, Route route) {
    route.identity = identity_;
    if (is_inherited()) return inherited_error();
    const std::lock_guard lock(shared_->mutex);
    if (shared_->loop == nullptr) return Error{Code::closed, "the client was closed"};
    return shared_->loop->enqueue(operation, done, route);
}

void LoopGate::call_at(Instant due, std::function<void()> call) {
    const std::lock_guard lock(shared_->mutex);
    if (shared_->loop != nullptr) shared_->loop->call_at(due, std::move(call));
}

void LoopGate::note_cancelled_watch() {
    if (is_inherited()) return;
    const std::lock_guard lock(shared_->mutex);
    if (shared_->loop != nullptr) shared_->loop->note_cancelled_watch();
}

void LoopGate::close() {
    if (is_inherited()) return;
    const std::lock_guard lock(shared_->mutex);
    shared_->loop = nullptr;
}

}  // namespace kvbus::client
