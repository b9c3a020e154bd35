// How a session with many watches keeps the idle ones waiting (PROTOCOL.md, 8). Their requests are *parked*:
// they have no timeout, and one request for each connection renews them all and shows that the node answers.
#include <algorithm>
#include <utility>

#include "client/session.h"

namespace kvbus::client {
namespace {

constexpr std::size_t watches_worth_a_hold = 16;
// A cancelled watch keeps its place at the node and in the client's quota until it is answered. A hold
// restarts when such watches are this fraction of all watches, or of the remaining quota.
constexpr std::size_t cancelled_share = 8;

}  // namespace

// A hold begins with a frame that is sent anyway, and lasts as long as its connection.
void Session::append_hold_if_due(Instant now, EndpointId endpoint) {
    Hold& hold = lists(endpoint).hold;
    const bool begins = hold.due == never && holdable_watches_ >= watches_worth_a_hold && check_.has_passed();
    if (!begins && !hold.is_due) return;
    const std::size_t quota_left =
        options_.watches_max - std::min(options_.watches_max, watches_ + lock_watches_max);
    if (cancelled_watches_ > 0 && cancelled_watches_ * cancelled_share >= std::min(watches_, quota_left)) {
        cancelled_watches_ = 0;
        for (Lists& each : lists_)
            each.hold.restarts = true;
    }
    wire::append_request(frame_, {.id = hold_request_id, .body = wire::HoldWatchesRequest{hold.restarts}});
    ++frame_requests_;
    lists(endpoint).hold_sent_at = std::min(lists(endpoint).hold_sent_at, now);
    hold = {.due = now + direct_timeout_.value(), .awaits_reply = true, .ids_end = calls_.ids_end()};
}

// A node that has refused the request may still hold the watches, so the next one restarts.
void Session::hold_answered(Instant now, EndpointId from, const wire::Reply& reply) {
    Lists& asked = lists(from);
    if (asked.hold_sent_at != never)
        direct_timeout_.add_sample(now - std::exchange(asked.hold_sent_at, never));
    if (asked.hold.due == never) return;
    const auto* answer = std::get_if<wire::HoldWatchesReply>(&reply.body);
    asked.hold.due = now + options_.watch_wait;
    asked.hold.awaits_reply = asked.hold.is_due = false;
    asked.hold.restarts |= answer == nullptr;
    if (answer != nullptr && answer->goes_on) return;
    while (!asked.parked.empty() && calls_[asked.parked.head].id < asked.hold.ids_end) {
        const Slot slot = asked.parked.head;
        calls_.remove(slot);
        calls_.append(asked.sent, slot, asked.hold.due + 2 * options_.try_timeout);
    }
}

void Session::tick_hold(Instant now, EndpointId endpoint) {
    Hold& hold = lists(endpoint).hold;
    if (now < hold.due) return;
    if (!std::exchange(hold.awaits_reply, true)) {
        hold.is_due = true;
        hold.due = now + direct_timeout_.value();
        return;
    }
    if (!options_.has_lossless_link) return suspect_stall(now, endpoint);
    hold.due = now + direct_timeout_.value();
}

// The time in a hold does not count towards a deadline: a call that expired could not take a late answer.
void Session::suspect_stall(Instant now, EndpointId endpoint) {
    endpoints_.suspect(endpoint, now + options_.try_timeout);
    for (Slot slot = lists(endpoint).parked.head; slot != no_slot; slot = calls_[slot].next)
        calls_[slot].deadline += now - calls_[slot].sent_at;
    abandon_hold(endpoint);
}

void Session::abandon_hold(EndpointId endpoint) {
    lists(endpoint).hold = {.restarts = true};
    for (const Slot slot : calls_.take_all(lists(endpoint).parked))
        unanswered(slot);
}

}  // namespace kvbus::client
