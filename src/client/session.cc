#include "client/session.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "client/failure.h"
#include "machine/machine.h"
#include "wire/auth.h"
#include "wire/limits.h"

namespace kvbus::client {
namespace {

constexpr std::size_t request_overhead = 128;  // more than the head and the session of a request take
constexpr std::size_t bearer_bytes_max =
    request_overhead + wire::token_bytes_max + wire::limits::user_name_bytes_max;
constexpr std::size_t frame_bytes_kept = 256 << 10;  // a larger buffer is given back
constexpr std::size_t internal_calls = 1;            // the fetch of the members
constexpr int overlapping_tries_max = 8;             // of one call that nodes may still answer

constexpr std::chrono::milliseconds reply_margin_max{100};

std::uint32_t node_timeout_ms(Duration timeout) {
    return static_cast<std::uint32_t>(std::clamp<std::int64_t>(to_milliseconds(timeout), 1, 60'000));
}

}  // namespace

Session::Session(SessionOptions options)
    : options_(std::move(options)),
      random_(options_.seed),
      endpoints_(options_.endpoints, options_.stay_on_endpoints),
      check_(options_.compare_clusters ? endpoints_.count() : 0, options_.connect_timeout),
      calls_(options_.calls_max + internal_calls + options_.watches_max),
      sequences_(machine::Limits{}.unanswered_max),
      refresh_interval_(options_.try_timeout) {
    KV_CHECK(options_.client, "a session needs a client id");
}

Session::Lists& Session::lists(EndpointId endpoint) {
    while (lists_.size() < endpoint.value)
        lists_.emplace_back();
    return lists_[endpoint.value - 1];
}

void Session::submit(Instant now, Token token, const Operation& operation, Instant deadline,
                     std::string_view url) {
    if (Result<void> stored = spare_.store(operation); !stored.ok()) return refuse(token, stored.error());
    submit_stored(now, token, spare_, deadline, url);
    spare_.clear();
}

void Session::submit_stored(Instant now, Token token, StoredOperation& operation, Instant deadline,
                            std::string_view url) {
    if (!url.empty()) {
        const std::string pinned(url);
        if (const auto endpoint = endpoints_.pin(pinned))
            return start(now, token, operation, deadline, *endpoint, false);
        return refuse(token, {Code::invalid_argument,
                              "too many endpoints for one client; use another client for " + pinned});
    }
    if (endpoints_.all_foreign() && now >= foreign_until_) endpoints_.try_foreign_ones_again();
    if (endpoints_.all_foreign()) {
        return refuse(token, {Code::wrong_cluster, "no endpoint of one cluster: " + endpoints_.reasons()});
    }
    if (endpoints_.all_refuse()) return refuse(token, failure_to_get_in(endpoints_));
    start(now, token, operation, deadline, {}, false);
}

void Session::start(Instant now, Token token, StoredOperation& operation, Instant deadline, EndpointId only,
                    bool internal) {
    const bool is_watch = operation.is_watch();
    if (!internal) {
        if (std::optional<Error> error = too_much_under_way(is_watch)) {
            if (!is_watch && !paced_.empty()) backlog_limit_.note_excess(now);
            return refuse(token, *error);
        }
    }
    if (is_watch) ++watches_;
    if (!is_watch) bytes_ += operation.bytes();
    if (operation.may_be_held()) ++holdable_watches_;
    const EndpointId first =
        only || !operation.is_local_read() || !check_.has_passed() ? only : endpoints_.local(now);
    const Slot slot = calls_.take();
    Call& call = calls_[slot];
    call.token = token;
    std::swap(call.operation, operation);
    call.deadline = deadline;
    call.only = only;
    call.internal = internal;
    const Instant unsent_until = is_watch ? deadline : std::min(deadline, now + options_.connect_timeout);
    calls_.append(first ? lists(first).pinned : queued_, slot, unsent_until);
}

std::size_t Session::calls_under_way() const {
    return calls_.in_use() - watches_ - (refreshing_ ? internal_calls : 0);
}

// One slot is kept for the session's own call.
std::optional<Error> Session::too_much_under_way(bool is_watch) const {
    const std::size_t calls = calls_under_way();
    if (is_watch && watches_ >= options_.watches_max) {
        return Error{Code::overloaded, "this client has " + std::to_string(watches_) +
                                           " watches under way; use another client for more"};
    }
    if (!is_watch && (calls >= options_.calls_max || bytes_ >= options_.bytes_max)) {
        return Error{Code::overloaded, "this client has " + std::to_string(calls) +
                                           " calls under way; wait for some to finish"};
    }
    return std::nullopt;
}

void Session::close() {
    const auto close_all = [this](CallList& list) {
        for (const Slot slot : calls_.take_all(list)) {
            fail(slot, {Code::closed, "the client was closed while the call was under way"});
        }
    };
    for (CallList* list : {&queued_, &held_, &paced_, &backoff_})
        close_all(*list);
    for (Lists& endpoint : lists_) {
        close_all(endpoint.pinned);
        close_all(endpoint.sent);
        close_all(endpoint.parked);
    }
}

// --- sending ---------------------------------------------------------------------------------------------

bool Session::has_frame(Instant now, EndpointId endpoint) {
    if (!endpoints_.is_connected(endpoint)) return false;
    if (!lists(endpoint).pinned.empty() || !lists(endpoint).cancelled.empty() || has_probe_for(endpoint) ||
        lists(endpoint).hold.is_due)
        return true;
    if (!check_.has_passed()) return !queued_.empty() && check_.has_question_for(endpoint);
    const bool waiting =
        !queued_.empty() || (!held_.empty() && !sequences_.full()) || (!paced_.empty() && pacer_.may_send());
    return waiting && endpoints_.target(now) == endpoint;
}

std::string_view Session::next_frame(Instant now, EndpointId endpoint) {
    frame_.clear();
    if (frame_.capacity() > frame_bytes_kept) frame_.shrink_to_fit();
    frame_requests_ = 0;
    frame_has_call_ = false;
    if (!has_frame(now, endpoint)) return {};
    const ClusterId cluster = endpoints_.cluster_at(endpoint);
    if (cluster) {
        wire::append_request(frame_, {.id = no_call, .body = wire::Addressee{cluster, members_as_of_}});
        ++frame_requests_;
    }
    frame_identity_.reset();
    if (!options_.token.empty()) append_bearer({});
    const std::size_t preamble = frame_requests_;
    if (!queued_.empty() && check_.has_question_for(endpoint)) {
        wire::append_request(frame_, {.id = no_call, .body = wire::MembersRequest{}});
        ++frame_requests_;
        check_.asked(now, endpoint);
    }
    if (has_probe_for(endpoint)) append_probe();
    append_hold_if_due(now, endpoint);
    append_cancellations(endpoint);
    frame_awaits_ = frame_requests_ > preamble ? Revision{} : Revision{UINT64_MAX};  // Each call lowers it.
    const bool room = pack_all(now, endpoint, lists(endpoint).pinned);
    if (room && check_.has_passed() && endpoints_.target(now) == endpoint && pack_paced(now, endpoint) &&
        pack_held(now, endpoint)) {
        (void)pack_all(now, endpoint, queued_);
    }
    const bool has_calls = frame_requests_ > preamble;
    return has_calls ? std::string_view(frame_) : std::string_view();
}

void Session::append_cancellations(EndpointId endpoint) {
    std::vector<std::uint64_t>& cancelled = lists(endpoint).cancelled;
    for (; !cancelled.empty() && frame_requests_ < wire::limits::requests_per_frame_max;
         cancelled.pop_back()) {
        wire::append_request(frame_,
                             {.id = cancel_request_id, .body = wire::CancelRequest{cancelled.back()}});
        ++frame_requests_;
    }
}

bool Session::pack_all(Instant now, EndpointId endpoint, CallList& from) {
    while (!from.empty())
        if (!pack(now, endpoint, from.head)) return false;
    return true;
}

bool Session::pack_held(Instant now, EndpointId endpoint) {
    while (!held_.empty() && !sequences_.full())
        if (!pack(now, endpoint, held_.head)) return false;
    return true;
}

bool Session::pack_paced(Instant now, EndpointId endpoint) {
    while (!paced_.empty() && pacer_.may_send())
        if (!pack(now, endpoint, paced_.head)) return false;
    if (paced_.empty()) backlog_limit_.note_empty(now);
    return true;
}

// Moves a call from its list into the frame; a write for which no sequence number is left is held instead.
bool Session::pack(Instant now, EndpointId endpoint, Slot slot) {
    Call& call = calls_[slot];
    if (call.operation.stop.stop_requested()) {
        calls_.remove(slot);
        fail(slot, failure_from_answer(call, {Code::closed, "the call was cancelled"}));
        return true;
    }
    if (call.deadline <= now) {
        calls_.remove(slot);
        expire(slot);
        return true;
    }
    if (!may_send(call)) {
        withhold(now, slot);
        return true;
    }
    const bool needs_bearer = !is_same(call.operation.identity, frame_identity_);
    const std::size_t bytes =
        call.operation.bytes() + request_overhead + (needs_bearer ? bearer_bytes_max : 0);
    if (frame_requests_ + (needs_bearer ? 1 : 0) >= wire::limits::requests_per_frame_max) return false;
    if (frame_has_call_ && frame_.size() + bytes > wire::limits::client_frame_bytes_max) return false;

    calls_.remove(slot);

    // A gateway limits its calls itself, and fairly.
    const bool is_paced = call.operation.is_write() && !call.operation.identity && !call.only &&
                          !call.operation.is_campaign() && !call.operation.is_keep_alive();
    if (is_paced && !pacer_.may_send()) {
        calls_.append(paced_, slot, call.deadline);
        next_shedding_ = std::min(next_shedding_, now + shedding_interval);
        return true;
    }
    const bool needs_sequence = call.operation.is_write() && !call.sequence;
    if (needs_sequence && sequences_.full()) {
        calls_.append(held_, slot, call.deadline);
        return true;
    }
    if (needs_sequence) call.sequence = sequences_.open();
    if (is_paced) {
        call.paced_cost = call.operation.bytes() + request_overhead_cost;
        pacer_.note_sent(call.paced_cost);
    }
    if (needs_bearer) append_bearer(call.operation.identity);
    append_request(now, endpoint, slot);
    return true;
}

// The requests behind it are the token's; without one they are the session's again.
void Session::append_bearer(const SharedIdentity& identity) {
    const wire::Bearer bearer = identity ? identity->bearer() : wire::Bearer{options_.token};
    wire::append_request(frame_, {.id = no_call, .body = bearer});
    ++frame_requests_;
    frame_identity_ = identity;
}

// A node is asked to answer a little before the client stops waiting, so that its word is heard. After a
// timeout the cluster may just be slow: a node then keeps the request while the client tries other nodes.
//
// A single try gets all the time if nothing can lose it, or if the node is known to be merely busy.
Session::Patience Session::patience_of(Instant now, EndpointId endpoint, const Call& call) {
    const bool is_watch = call.operation.is_watch();
    if (options_.has_lossless_link || (call.operation.is_write() && now < lists(endpoint).busy_until)) {
        const Duration left = call.deadline - now;
        const Duration server_timeout = left - std::min<Duration>(left / 10, reply_margin_max);
        return {call.deadline, is_watch ? std::min(server_timeout, options_.watch_wait) : server_timeout,
                !is_watch};
    }
    // Another try of a very long request would only add to what is slow.
    const auto shares =
        static_cast<Duration::rep>(1 + call.operation.bytes() / wire::limits::write_bytes_per_wait);
    const Duration try_timeout =
        std::max(direct_timeout_.value(), call.operation.is_direct() ? Duration{} : quorum_timeout_.value());
    const Duration longest = shares * try_timeout + (is_watch ? options_.watch_wait : Duration{});
    const bool one_try = call.only || call.operation.is_campaign();
    const Instant until = one_try ? call.deadline : std::min(call.deadline, now + longest);
    const Duration span = call.timed_out && !one_try
                              ? std::min(call.deadline - now, overlapping_tries_max * longest)
                              : until - now;
    const Duration server_timeout =
        span - std::max(span / 10, std::min(span / 4, direct_timeout_.response_time() * 5 / 4));
    if (call.operation.is_member_change()) return {now + span, server_timeout};  // a node admits few at once
    return {until, is_watch ? std::min(server_timeout, options_.watch_wait) : server_timeout};
}

void Session::append_request(Instant now, EndpointId endpoint, Slot slot) {
    Call& call = calls_[slot];
    const Patience patience = patience_of(now, endpoint, call);
    wire::WriteSession session;
    if (call.sequence) session = {options_.client, call.sequence, sequences_.first_unanswered()};
    const std::uint64_t id = calls_.next_id(slot);
    call.operation.append_to(frame_, id, node_timeout_ms(patience.server_timeout), session);
    ++frame_requests_;
    frame_has_call_ = true;
    frame_awaits_ = std::min(frame_awaits_, call.operation.awaited_revision());
    call.asked = endpoint;
    call.held_until =
        patience.is_last ? now + std::chrono::milliseconds{node_timeout_ms(patience.server_timeout)} : never;
    call.outstanding = true;
    call.last_error.reset();
    if (call.tries == 1) call.first_sent_at = now;
    call.sent_at = now;
    call.sent_in_term = endpoints_.leader_term();
    Lists& asked = lists(endpoint);
    if (call.operation.may_be_held() && asked.hold.due != never)
        return calls_.append(asked.parked, slot, never);
    calls_.append(asked.sent, slot, patience.until);
    if (asked.probe_at == never && call.sent_in_term != 0) asked.probe_at = now + options_.probe_after;
}

// --- completing ------------------------------------------------------------------------------------------

void Session::complete(Slot slot, wire::Reply&& reply) {
    Call& call = calls_[slot];
    if (call.internal) {
        refreshing_ = false;
    } else {
        if (call.paced_cost > 0 && !std::holds_alternative<Error>(reply.body)) {
            pacer_.note_applied(call.paced_cost);
            backlog_limit_.note_served(call.paced_cost);
        }
        completions_.push_back({call.token, std::move(reply)});
    }
    end_try(call);
    if (call.sequence) sequences_.close(call.sequence);
    if (!call.operation.is_watch()) bytes_ -= call.operation.bytes();
    if (call.operation.is_watch()) --watches_;
    if (call.operation.may_be_held()) --holdable_watches_;
    calls_.release(slot);
}

void Session::fail(Slot slot, Error error) {
    complete(slot, {.head = {}, .body = std::move(error)});
}

void Session::refuse(Token token, Error error) {
    completions_.push_back({token, {.head = {}, .body = std::move(error)}});
}

std::vector<Completion> Session::take_completions(std::vector<Completion> spare) {
    spare.clear();
    std::swap(spare, completions_);
    return spare;
}

}  // namespace kvbus::client
