#include "client/lock_monitor.h"

#include "base/clock.h"

namespace kvbus::client {
namespace {

constexpr Duration reread_pause = std::chrono::seconds{1};
constexpr Duration reason_timeout = std::chrono::milliseconds{500};  // the holder has to stop soon
constexpr Duration monitor_timeout = std::chrono::minutes{1};  // the session tries node after node meanwhile

}  // namespace

Error place_lost(const std::string& key) {
    return {Code::place_lost, key + " is not held any more: its lease ended, or somebody removed it"};
}

void LockMonitor::start(const Candidacy& place, LeaseId granted) {
    granted_ = granted;
    place_ = place;
    read_after(first_read_delay);
}

bool LockMonitor::hand_over() {
    Stage expected = Stage::waiting;
    return !lost_ && stage_.compare_exchange_strong(expected, Stage::held);
}

void LockMonitor::lose(Error reason) {
    lost_ = true;
    if (stage_.exchange(Stage::ended) == Stage::held) on_lost_(std::move(reason));
}

void LockMonitor::read_after(Duration pause) {
    gate_->call_at(monotonic_now() + pause, [weak = weak_from_this()] {
        if (const auto self = weak.lock()) self->read();
    });
}

void LockMonitor::read() {
    Client::OnGet done = [this, kept = shared_from_this()](const Result<GetResult>& got) {
        if (!got.ok()) return failed(got.error());
        // A key that was removed and created again has another position in the queue.
        if (got->kvs.empty() || got->kvs.front().create_revision != place_.token) return key_is_gone();
        watch(Revision{got->header.revision.value + 1}, 0);
    };
    send(wire::RangeRequest{{.key = place_.key, .keys_only = true}}, std::move(done));
}

void LockMonitor::watch(Revision from, std::uint64_t offset) {
    if (!gate_->lock_watches().try_take()) return read_after(reread_pause);
    OnWatchAnswer done = [this, kept = shared_from_this()](const Result<WatchAnswer>& answer) {
        gate_->lock_watches().give_back();
        if (!answer.ok()) return failed(answer.error());
        if (!answer->reply.events.empty()) return key_is_gone();
        watch(answer->reply.next, answer->reply.next_offset);
    };
    send(wire::WatchRequest{.key = place_.key, .from = from, .offset = offset, .no_put = true},
         std::move(done));
}

// The end of the granted lease is lease_not_found, whether the watch or a keep-alive notices it first.
void LockMonitor::key_is_gone() {
    if (!granted_ || on_lost_.cancelled()) return lose(place_lost(place_.key));
    if (lost_.exchange(true)) return;
    Callback done =
        Client::OnLeaseStatus([this, kept = shared_from_this()](const Result<LeaseStatus>& lease) {
            const bool has_ended = !lease.ok() && lease.error().code == Code::lease_not_found;
            lose(has_ended ? lease.error() : place_lost(place_.key));
        });
    const auto sent = gate_->enqueue(wire::LeaseStatusRequest{granted_}, done,
                                     {.timeout = reason_timeout, .background = true});
    if (!sent.ok()) deliver(std::move(done), sent.error());
}

// `done` is called in every case.
void LockMonitor::send(const Operation& request, Callback done) {
    if (lost_ || on_lost_.cancelled()) return deliver(std::move(done), place_lost(place_.key));
    const Result<void> sent = gate_->enqueue(request, done, {.timeout = monitor_timeout, .background = true});
    if (!sent.ok()) deliver(std::move(done), sent.error());
}

void LockMonitor::failed(const Error& error) {
    if (lost_ || on_lost_.cancelled()) return;
    if (error.code == Code::closed || error.code == Code::wrong_cluster) return lose(error);
    read_after(error.code == Code::compacted ? first_read_delay : reread_pause);
}

}  // namespace kvbus::client
