#include <utility>

#include "client/lock_state.h"

namespace kvbus {

std::stop_token& detail::default_stop_token() {
    thread_local std::stop_token token;
    return token;
}

// --- Lock ------------------------------------------------------------------------------------------------

Lock::Lock(std::unique_ptr<State> state) : state_(std::move(state)) {}

Result<Lock> Lock::acquire(Client& client, std::string_view name, LockOptions options) {
    return acquire_cancellable(client, name, std::move(options), detail::default_stop_token());
}

Result<Lock> Lock::acquire_cancellable(Client& client, std::string_view name, LockOptions options,
                                       const std::stop_token& stop) {
    Result<std::unique_ptr<State>> state = State::take(client, name, {}, std::move(options), stop);
    if (!state.ok()) return state.error();
    return Lock(std::move(*state));
}

Lock::Lock(Lock&&) noexcept = default;

Lock& Lock::operator=(Lock&& other) noexcept {
    if (state_) state_->give_up_without_waiting();
    state_ = std::move(other.state_);
    return *this;
}

Lock::~Lock() {
    if (state_) state_->give_up_without_waiting();
}

Revision Lock::token() const {
    return state_->token;
}
const std::string& Lock::key() const {
    return state_->key;
}
bool Lock::lost() const {
    return state_->held && (state_->monitor->lost() || (state_->keep_alive && state_->keep_alive->lost()));
}

Result<void> Lock::unlock() {
    return state_->give_up();
}

// --- Leadership ------------------------------------------------------------------------------------------

Leadership::Leadership(Lock lock) : lock_(std::move(lock)) {}

Result<Leadership> Leadership::campaign(Client& client, std::string_view election, std::string_view value,
                                        LockOptions options) {
    return campaign_cancellable(client, election, value, std::move(options), detail::default_stop_token());
}

Result<Leadership> Leadership::campaign_cancellable(Client& client, std::string_view election,
                                                    std::string_view value, LockOptions options,
                                                    const std::stop_token& stop) {
    auto state = Lock::State::take(client, election, value, std::move(options), stop);
    if (!state.ok()) return state.error();
    return Leadership(Lock(std::move(*state)));
}

Leadership::Leadership(Leadership&&) noexcept = default;
Leadership& Leadership::operator=(Leadership&&) noexcept = default;
Leadership::~Leadership() = default;

Revision Leadership::token() const {
    return lock_.token();
}
const std::string& Leadership::key() const {
    return lock_.key();
}
bool Leadership::lost() const {
    return lock_.lost();
}

Result<void> Leadership::proclaim(std::string_view value) {
    return lock_.state_->proclaim(value);
}

Result<void> Leadership::resign() {
    return lock_.unlock();
}

}  // namespace kvbus
