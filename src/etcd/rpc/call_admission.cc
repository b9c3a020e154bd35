#include "etcd/rpc/call_admission.h"

#include <algorithm>

#include "base/hash.h"
#include "etcd/rpc/call.h"

namespace kvbus::etcd {

CallAdmission::CallAdmission(Call& call, const Method& method, const Origin& origin)
    : call_(call),
      gateway_(call.gateway()),
      flow_{hash_bytes(origin.host), origin.client->id},
      reads_(method.reads ? origin.reads : nullptr),
      kept_(gateway_.shared.held_bytes, origin.held_bytes),
      waiting_call_(gateway_.shared.waiting_calls, origin.waiting_calls),
      waiting_bytes_(gateway_.shared.waiting_bytes, origin.waiting_bytes) {}

void CallAdmission::admit() {
    transition(state_, State::queued, State::admitted);
    call_.take_requests();
}

void CallAdmission::grant_json_slot() {
    if (!call_.is_open()) return;
    gateway_.json_calls.enter(0);
    ++gateway_.shared.json_calls;
    holds_json_slot_ = true;
    transition(state_, State::queued, State::idle);
    call_.take_requests();
}

bool CallAdmission::try_admit(std::size_t request_bytes) {
    request_bytes_ = request_bytes;
    if (state_ == State::queued) return false;
    if (!call_.is_grpc() && !holds_json_slot_) {  // In etcd, all JSON calls share one connection's streams.
        queue_in(gateway_.json_calls);
        return false;
    }
    if (const Handler* stream = call_.stream(); stream != nullptr && !reads_)
        return stream->is_ready() && !call_.output().is_congested() && admit_stream_request();
    if (state_ == State::admitted) return true;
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

void CallAdmission::charge_request(std::size_t decoded_bytes) {
    leave_ordinary_calls();
    gateway_.admission.enter(admitted_bytes_.emplace(request_bytes_ + decoded_bytes));
}

void CallAdmission::note_kept_size(std::size_t bytes) {
    if (holds_read_slot_) note_reply_size(bytes);
    leave_read_window();
    const bool has_grown = bytes > kept_.amount();
    kept_.set(bytes);
    if (has_grown && kept_.is_excessive()) call_.finish(errors::too_many_requests);
}

void CallAdmission::leave_ordinary_calls() {
    if (const auto bytes = std::exchange(admitted_bytes_, std::nullopt)) gateway_.admission.leave(*bytes);
}

bool CallAdmission::begin_wait(std::size_t calls, std::size_t bytes) {
    leave_ordinary_calls();
    waiting_call_.set(calls);
    // Small requests are limited by their number alone, so that large ones cannot starve logins and locks.
    constexpr std::size_t small_request_bytes = 512;
    waiting_bytes_.set(bytes > small_request_bytes ? bytes : 0);
    gateway_.divide_calls();
    if (!waiting_call_.is_excessive() && !waiting_bytes_.is_excessive()) return true;
    release_request();
    call_.finish(errors::too_many_requests);
    return false;
}

// Workers limit their jobs themselves. The cap lets the largest transaction fit if nothing else waits.
bool CallAdmission::begin_wait_for_worker() {
    return !admitted_bytes_ || begin_wait(0, std::min(*admitted_bytes_, wire::limits::request_bytes_max));
}

void CallAdmission::release_request() {
    leave_ordinary_calls();
    waiting_call_.set(0);
    waiting_bytes_.set(0);
}

void CallAdmission::queue_in(Admission<Call>& admission) {
    transition(state_, State::idle, State::queued);
    admission.add(call_.weak_from_this(), flow_, request_bytes_);
}

Admission<Call>& CallAdmission::next_admission() const {
    return call_.stream() != nullptr ? gateway_.stream_requests : gateway_.admission;
}

// While the limit is reached, streams take turns with one request each.
bool CallAdmission::admit_stream_request() {
    Admission<Call>& requests = gateway_.stream_requests;
    if (std::exchange(state_, State::idle) == State::admitted) return true;
    if (requests.waiting() == 0 && requests.has_capacity()) return true;
    queue_in(requests);
    return false;
}

void CallAdmission::release_slots() {
    leave_ordinary_calls();
    if (std::exchange(holds_json_slot_, false)) {
        gateway_.json_calls.leave(0);
        --gateway_.shared.json_calls;
    }
    leave_read_window();
}

void CallAdmission::enter_read_window() {
    reads_->enter(0);
    holds_read_slot_ = true;
}

void CallAdmission::leave_read_window() {
    if (!std::exchange(holds_read_slot_, false)) return;
    reads_->leave(0);
    admit_readers();
}

// Waiting calls only move on to another queue here, so no method runs inside of another.
void CallAdmission::admit_readers() {
    reads_->admit_waiting([](Call& waiter) {
        if (!waiter.is_open()) return;
        CallAdmission& next = waiter.admission();
        next.enter_read_window();
        if (!next.begin_large_read_)
            return next.next_admission().add(waiter.weak_from_this(), next.flow_, next.request_bytes_);
        next.gateway_.tasks.post([call = waiter.shared_from_this()] {
            if (call->is_open()) std::exchange(call->admission().begin_large_read_, {})();
        });
    });
}

void CallAdmission::queue_large_read(std::function<void()> begin) {
    KV_CHECK(reads_ != nullptr, "only a method that reads has a read window");
    leave_ordinary_calls();
    leave_read_window();
    reads_ = std::shared_ptr(reads_->of_large_replies());
    if (reads_->waiting() > std::size_t{2} * usual_streams_max) reads_->remove_expired();
    begin_large_read_ = std::move(begin);
    reads_->add(call_.weak_from_this(), flow_);
    admit_readers();
}

}  // namespace kvbus::etcd
