#include "etcd/admission/admission.h"

#include <algorithm>
#include <utility>

#include "wire/limits.h"

namespace kvbus::etcd::admission {

void Admission::set_credit(const Credit& credit) {
    const std::size_t free_calls = node_calls_max - std::min(node_calls_max, quotas_.waiting_calls.used());
    const std::size_t calls = std::max<std::size_t>(free_calls / to_node_.size(), 1);
    lane(Kind::write).limit = {calls, std::min<std::uint64_t>(credit.writes, write_bytes_max)};
    lane(Kind::read).limit = {calls, std::min<std::uint64_t>(credit.reads, read_bytes_max)};
    lane(Kind::stream).limit = {calls, read_bytes_max};
    uploads_.limit.cost = credit.uploads;
    json_calls_.limit.calls = credit.json_calls;
}

std::optional<Refusal> Admission::judge(Instant now, Account& account, Kind kind, Duration timeout) const {
    Backlog& backlog = account.of(kind).backlog;
    std::optional<Refusal> refusal = backlog.judge(now, timeout, limits_, account.streams_max);
    if (account.request_bytes > light_connection_bytes &&
        quotas_.request_bytes.is_excessive(account.request_bytes))
        refusal = Refusal::request_memory;
    if (refusal) backlog.note_refusal(now);
    return refusal;
}

// A connection stays held back until it is nearly idle, so that the size of its windows does not flap.
bool Admission::holds_back(Account& account) const {
    const std::size_t bytes_max = account.was_held_back ? light_connection_bytes : connection_upload_bytes;
    const bool is_memory_short = uploads_.waiting() > 0 || quotas_.request_bytes.is_scarce();
    account.was_held_back =
        is_memory_short || account.waiting_uploads > 0 || account.request_bytes > bytes_max;
    return account.was_held_back;
}

void Admission::serve() {
    const auto grant = [](Ticket& ticket) { ticket.grant(); };
    for (const std::shared_ptr<Account>& account : std::exchange(due_, {})) {
        account->is_due = false;
        for (Lane* each : {&account->writes.uploads, &account->others.uploads, &account->writes.reads,
                           &account->others.reads, &account->large_reads})
            each->serve(grant);
    }
    for (Lane* each : {&uploads_, &json_calls_, &lane(Kind::stream)})
        each->serve(grant);
}

void Admission::serve_calls(std::uint64_t cost_max) {
    for (const Kind kind : {Kind::write, Kind::read})
        lane(kind).serve([](Ticket& ticket) { ticket.grant(); }, cost_max);
}

bool Admission::is_due() const {
    return !due_.empty() || uploads_.is_due() || json_calls_.is_due() || to_node_.back().is_due();
}

void Admission::tick(Instant now, std::uint64_t busy_permille) {
    limits_ = busy_permille >= saturated_permille
                  ? WaitLimits{saturated_wait_max, saturated_overload_wait_max, true}
                  : WaitLimits{wait_max_, overload_wait_max};
    if (std::exchange(has_written_, false) || lane(Kind::write).used().calls == 0) last_write_ = now;
}

// --- Ticket ------------------------------------------------------------------------------------------------

Ticket::Ticket(Admission& admission, std::shared_ptr<Account> account, Route route, Instant now,
               std::function<void()> on_turn)
    : admission_(admission),
      account_(std::move(account)),
      route_(route),
      on_turn_(std::move(on_turn)),
      began_(now),
      place_{this, account_->flow},
      buffered_(admission.quotas_.request_bytes, account_->request_bytes),
      kept_(admission.quotas_.request_bytes, account_->request_bytes),
      waiting_call_(admission.quotas_.waiting_calls, account_->waiting_calls),
      waiting_bytes_(admission.quotas_.waiting_bytes, account_->waiting_bytes) {
    if (!route_.is_unary) return;
    ++backlog().open;
    ++backlog().waiting;
    buffered_.set(call_bytes);
}

bool Ticket::may_upload(std::size_t message_bytes) {
    if (has_upload_turn()) {
        // The size of a JSON message is known only at its end.
        resize(connection_upload, message_bytes);
        resize(upload, message_bytes);
        return true;
    }
    if (message_bytes <= free_message_bytes && !awaited_) return true;
    return pass(connection_upload, account_->of(route_.kind).uploads, message_bytes) && pass_shared_upload();
}

bool Ticket::pass_shared_upload() {
    const Share& own = shares_[connection_upload];
    if (!awaited_ && own.lane->used().cost <= light_connection_bytes) return true;
    return pass(upload, admission_.uploads_, own.cost);
}

bool Ticket::may_run(std::size_t request_bytes) {
    if (awaited_) return false;
    const std::uint64_t cost = request_bytes + request_overhead_cost;
    // The limit of JSON calls is shared with other threads, and is current only in Admission::serve().
    if (route_.is_json && !pass(json, admission_.json_calls_, cost, true)) return false;
    if (route_.has_large_reply && !pass(connection_read, account_->of(route_.kind).reads, cost)) return false;
    return pass(node, admission_.lane(route_.kind), cost, route_.kind != Kind::stream);
}

void Ticket::note_running() {
    KV_CHECK(holds(node), "a request runs before its turn");
    leave(connection_upload);
    leave(upload);
    upload_seen_ = never;
    // A stream takes credit for each request that it sends to the node itself.
    if (route_.kind == Kind::stream) leave(node);
    if (std::exchange(has_to_run_, false)) --backlog().waiting;
}

bool Ticket::may_read_in_pages() {
    leave_node();
    if (shares_[connection_read].lane != &account_->large_reads) leave(connection_read);
    return pass(connection_read, account_->large_reads, request_overhead_cost);
}

bool Ticket::note_buffered(std::size_t bytes) {
    const std::size_t before = buffered_.amount();
    buffered_.set(bytes + (has_to_run_ ? call_bytes : 0));
    if (buffered_.amount() <= before || !buffered_.is_excessive()) return true;
    if (account_->request_bytes <= light_connection_bytes) return true;
    if (route_.kind == Kind::stream && bytes <= light_stream_bytes) return true;
    // Refusing the requests that have their turn would let none complete.
    return has_upload_turn() && !admission_.quotas_.request_bytes.is_in_reserve();
}

bool Ticket::note_kept(std::size_t bytes) {
    note_reply(bytes);
    leave(connection_read);
    const bool has_grown = bytes > kept_.amount();
    kept_.set(bytes);
    return !has_grown || !kept_.is_excessive();
}

void Ticket::note_decoded(std::size_t bytes) {
    resize(node, shares_[node].cost + bytes);
}

void Ticket::note_reply(std::size_t bytes) {
    if (!holds(connection_read)) return;
    std::size_t& calls = shares_[connection_read].lane->limit.calls;
    calls =
        std::max(initial_reads, std::min(calls + 1, reply_bytes_in_flight / std::max<std::size_t>(bytes, 1)));
}

bool Ticket::begin_wait(std::size_t calls, std::size_t bytes) {
    leave_node();
    waiting_call_.set(calls);
    waiting_bytes_.set(bytes > free_waiting_bytes ? bytes : 0);
    if (!waiting_call_.is_excessive() && !waiting_bytes_.is_excessive()) return true;
    leave_node();
    return false;
}

// Workers limit their jobs themselves. The cap lets the largest transaction fit if nothing else waits.
bool Ticket::begin_wait_for_worker() {
    if (!holds(node)) return true;
    return begin_wait(0,
                      std::min(shares_[node].cost - request_overhead_cost, wire::limits::request_bytes_max));
}

void Ticket::leave_node() {
    leave(node);
    if (std::exchange(is_open_, false)) --backlog().open;
    waiting_call_.set(0);
    waiting_bytes_.set(0);
}

bool Ticket::has_stalled(Instant now) {
    const bool waits_to_write = awaited_ && route_.kind == Kind::write;
    if (waits_to_write && now - std::max(began_, admission_.last_write_) > admission_.wait_max_) return true;
    // A complete write keeps its memory, and so its turn, until the node takes it.
    if (!holds(upload) || (waits_to_write && waits_for(node))) return false;
    upload_seen_ = std::min(upload_seen_, now);
    if (now - upload_seen_ >= upload_turn_max) leave(upload);
    return false;
}

void Ticket::stop_waiting() {
    if (awaited_) leave(*awaited_);
    leave(connection_upload);
    leave(upload);
    if (std::exchange(has_to_run_, false)) --backlog().waiting;
    buffered_.set(0);
}

void Ticket::note_served() {
    if (is_open_) backlog().note_served(place_.cost);  // Its last wait was for the node.
    if (route_.kind == Kind::write) admission_.has_written_ = true;
}

void Ticket::release() {
    stop_waiting();
    for (const Stage stage : {json, connection_read, node})
        leave(stage);
    if (std::exchange(is_open_, false)) --backlog().open;
}

// A batched call always joins the queue, so that the calls of one loop iteration go to the node together.
bool Ticket::pass(Stage stage, Lane& lane, std::uint64_t cost, bool is_batched) {
    if (holds(stage)) return true;
    if (awaited_) return false;
    shares_[stage] = {&lane, cost};
    if (!is_batched && lane.waiting() == 0 && lane.has_credit()) {
        lane.take(cost);
        return true;
    }
    awaited_ = stage;
    place_.cost = cost;
    lane.join(place_);
    if (route_.is_unary) {
        ++backlog().queued;
        backlog().queued_cost += awaited_cost();
    }
    if (stage <= upload) ++account_->waiting_uploads;
    return false;
}

void Ticket::grant() {
    const Share& share = shares_[*awaited_];
    share.lane->take(share.cost);
    const bool needs_second_turn = waits_for(connection_upload);
    end_wait();
    if (needs_second_turn && !pass_shared_upload()) return;
    on_turn_();
    // A stream that could not use its turn, because its output is congested, asks for another one later.
    if (route_.kind == Kind::stream && holds(node)) leave(node);
}

// The lanes for uploads count only bytes.
std::uint64_t Ticket::awaited_cost() const {
    return place_.cost + (*awaited_ <= upload ? request_overhead_cost : 0);
}

void Ticket::end_wait() {
    if (route_.is_unary) {
        --backlog().queued;
        backlog().queued_cost -= awaited_cost();
    }
    if (*awaited_ <= upload) --account_->waiting_uploads;
    awaited_.reset();
}

void Ticket::resize(Stage stage, std::uint64_t cost) {
    if (!holds(stage)) return;
    shares_[stage].lane->give_back(std::exchange(shares_[stage].cost, cost));
    shares_[stage].lane->take(cost);
}

void Ticket::leave(Stage stage) {
    const Share share = std::exchange(shares_[stage], {});
    if (share.lane == nullptr) return;
    if (waits_for(stage)) {
        share.lane->leave(place_);
        end_wait();
    } else {
        share.lane->give_back(share.cost);
    }
    const bool is_own_lane = stage == connection_upload || stage == connection_read;
    if (is_own_lane && share.lane->waiting() > 0 && !std::exchange(account_->is_due, true))
        admission_.due_.push_back(account_);
}

}  // namespace kvbus::etcd::admission
