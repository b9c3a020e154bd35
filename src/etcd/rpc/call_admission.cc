// Decides when the requests of a call may run, and charges them to the shared limits.
#include <algorithm>

#include "base/hash.h"
#include "etcd/rpc/call.h"

namespace kvbus::etcd {

void Call::admit() {
    transition(dispatch_, DispatchState::queued, DispatchState::admitted);
    take_requests();
}

void Call::grant_json_slot() {
    if (!is_open()) return;
    gateway_.json_calls.enter(0);
    ++gateway_.shared.json_calls;
    holds_json_slot_ = true;
    transition(dispatch_, DispatchState::queued, DispatchState::idle);
    take_requests();
}

bool Call::is_ready() {
    if (dispatch_ == DispatchState::authenticating || dispatch_ == DispatchState::queued) return false;
    if (!head_.is_grpc && !holds_json_slot_) {  // In etcd, all JSON calls share one connection's streams.
        queue_in(gateway_.json_calls);
        return false;
    }
    if (is_stream() && !reads_) return handler_->is_ready() && !is_congested() && admit_stream_request();
    if (dispatch_ == DispatchState::admitted) return true;
    if (reads_ && !holds_read_slot_) {
        if (reads_->waiting() > 0 || !reads_->has_capacity()) {
            if (reads_->waiting() > std::size_t{2} * usual_streams_max) reads_->remove_expired();
            queue_in(*reads_);
            return false;
        }
        enter_read_window();
    }
    queue_in(next_admission());
    return false;
}

void Call::note_decoded_size(std::size_t bytes) {
    leave_ordinary_calls();
    gateway_.admission.enter(admitted_bytes_.emplace(request_bytes_.value_or(0) + bytes));
}

void Call::note_kept_size(std::size_t bytes) {
    if (holds_read_slot_) note_reply_size(bytes);
    leave_read_window();
    const bool has_grown = bytes > kept_.amount();
    kept_.set(bytes);
    if (has_grown && kept_.is_excessive()) finish(errors::too_many_requests);
}

void Call::leave_ordinary_calls() {
    if (const auto bytes = std::exchange(admitted_bytes_, std::nullopt)) gateway_.admission.leave(*bytes);
}

bool Call::begin_wait(std::size_t bytes) {
    leave_ordinary_calls();
    waiting_call_.set(handler_ ? 1 : 0);  // Workers limit the number of their jobs themselves.
    // Small requests are limited by their number alone, so that large ones cannot starve logins and locks.
    constexpr std::size_t small_request_bytes = 512;
    waiting_bytes_.set(bytes > small_request_bytes ? bytes : 0);
    gateway_.divide_calls();
    if (!waiting_call_.is_excessive() && !waiting_bytes_.is_excessive()) return true;
    end_wait();
    finish(errors::too_many_requests);
    return false;
}

void Call::end_wait() {
    waiting_call_.set(0);
    waiting_bytes_.set(0);
}

void Call::queue_in(Admission<Call>& admission) {
    transition(dispatch_, DispatchState::idle, DispatchState::queued);
    add_to(admission);
}

void Call::add_to(Admission<Call>& admission) {
    admission.add(weak_from_this(), {hash_bytes(host()), record_->id}, reader_.front().value_or("").size());
}

Admission<Call>& Call::next_admission() const {
    return is_stream() ? gateway_.stream_requests : gateway_.admission;
}

// While the limit is reached, streams take turns with one request each.
bool Call::admit_stream_request() {
    Admission<Call>& requests = gateway_.stream_requests;
    if (dispatch_ == DispatchState::admitted) {
        dispatch_ = DispatchState::idle;
        return true;
    }
    if (requests.waiting() == 0 && requests.has_capacity()) return true;
    queue_in(requests);
    return false;
}

// A stream sends a node at most a key and a range end, both derived from its latest request.
std::optional<std::size_t> Call::begin_stream_request() {
    if (!is_stream()) return std::nullopt;
    const std::size_t bytes = 2 * std::min(request_bytes_.value_or(0), wire::limits::key_bytes_max);
    gateway_.stream_requests.enter(bytes);
    return bytes;
}

void Call::leave_admission() {
    leave_ordinary_calls();
    if (std::exchange(holds_json_slot_, false)) {
        gateway_.json_calls.leave(0);
        --gateway_.shared.json_calls;
    }
    leave_read_window();
}

void Call::enter_read_window() {
    reads_->enter(0);
    holds_read_slot_ = true;
}

void Call::leave_read_window() {
    if (!std::exchange(holds_read_slot_, false)) return;
    reads_->leave(0);
    admit_readers();
}

// Waiting calls only move on to another queue here, so no method runs inside of another.
void Call::admit_readers() {
    reads_->admit_waiting([](Call& next) {
        if (!next.is_open()) return;
        next.enter_read_window();
        if (!next.begin_large_read_) return next.add_to(next.next_admission());
        next.gateway_.tasks.post([call = next.shared_from_this()] {
            if (call->is_open()) std::exchange(call->begin_large_read_, {})();
        });
    });
}

void Call::queue_large_read(std::function<void()> begin) {
    KV_CHECK(reads_ != nullptr, "only a method that reads has a read window");
    leave_ordinary_calls();
    leave_read_window();
    reads_ = std::shared_ptr(reads_->of_large_replies());
    if (reads_->waiting() > std::size_t{2} * usual_streams_max) reads_->remove_expired();
    begin_large_read_ = std::move(begin);
    add_to(*reads_);
    admit_readers();
}

}  // namespace kvbus::etcd
