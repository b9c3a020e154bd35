// How a session leaves a leader that fell silent, as soon as it has a successor.
//
// While a call is overdue, the session sends a *probe* to another node: a linearizable read of one key. That
// node answers once it has a working leader, and the reply names the term. Only a newer term makes the
// session send its calls again, so a cluster that is merely slow gets no call twice.
#include "client/session.h"

namespace kvbus::client {
namespace {

constexpr std::chrono::milliseconds probe_interval_min{300};

// A change of members may itself bring the new leader, and its own reply then follows.
bool may_move(const Call& call) {
    return !call.only && !call.operation.is_member_change();
}

}  // namespace

// Watches and campaigns are meant to wait, so they are never overdue.
const Call* Session::oldest_prompt_call(EndpointId endpoint) {
    for (Slot slot = lists(endpoint).sent.head; slot != no_slot; slot = calls_[slot].next) {
        const Call& call = calls_[slot];
        const bool waits = call.operation.is_watch() || call.operation.is_campaign();
        if (!waits && may_move(call) && call.sent_in_term != 0) return &call;
    }
    return nullptr;
}

// A node holds a probe until the next one is sent.
Duration Session::probe_interval() const {
    return probe_interval_min * (quorum_timeout_.value() / options_.try_timeout);
}

void Session::plan_probe(Instant now, EndpointId slow) {
    Instant& probe_at = lists(slow).probe_at;
    if (now < probe_at) return;
    const Call* oldest = oldest_prompt_call(slow);
    probe_at = oldest != nullptr ? oldest->sent_at + options_.probe_after : never;
    if (now < probe_at) return;
    probe_at = now + probe_interval();
    if (const auto other = endpoints_.next_usable(probe_to_, slow)) {
        probe_about_ = slow;
        probe_to_ = *other;
    }
}

bool Session::has_probe_for(EndpointId endpoint) {
    if (probe_about_ && lists(probe_about_).sent.empty()) probe_about_ = {};
    return probe_about_ && probe_to_ == endpoint;
}

void Session::append_probe() {
    wire::RequestBody read = wire::RangeRequest{{.key = "probe", .count_only = true}};
    if (!options_.cluster_keys.empty())
        read = wire::LeaseStatusRequest{LeaseId{1}};  // which every user may ask
    const auto timeout_ms = static_cast<std::uint32_t>(to_milliseconds(probe_interval()));
    wire::append_request(frame_, {.id = no_call, .timeout_ms = timeout_ms, .body = read});
    ++frame_requests_;
    probe_about_ = {};
}

void Session::leave_deposed(Instant now, const Header& news) {
    if (!news.leader) return;
    for (EndpointId endpoint{1}; endpoint.value <= endpoints_.count(); ++endpoint.value) {
        const NodeId node = endpoints_.node(endpoint);
        if (node == news.leader || node == news.node) continue;
        const Call* oldest = oldest_prompt_call(endpoint);
        if (oldest == nullptr || oldest->sent_in_term >= news.term) continue;

        suspect_stall(now, endpoint);
        for (Slot next = lists(endpoint).sent.head; next != no_slot;) {
            const Slot slot = next;
            next = calls_[slot].next;
            if (!may_move(calls_[slot])) continue;
            calls_.remove(slot);
            unanswered(slot);
        }
    }
}

}  // namespace kvbus::client
