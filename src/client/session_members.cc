// How a session learns where the members of its cluster are: it asks in the background, when it connects,
// when it loses a connection, again while somebody's place is unknown, and now and then. The same
// answer tells how long a request the nodes take.
#include <algorithm>

#include "client/failure.h"
#include "client/session.h"
#include "wire/rules.h"

namespace kvbus::client {
namespace {

constexpr Duration refresh_interval_max = std::chrono::minutes{1};

}  // namespace

bool Session::may_refresh() const {
    const bool learns_keys = !options_.cluster_keys.empty();
    const bool learns = endpoints_.learns_members() || learns_keys || asks_request_bytes_max_;
    return learns && !refreshing_ && endpoints_.any_usable();
}

void Session::refresh_members(Instant now) {
    if (!may_refresh() || now < refresh_at_) return;
    refreshing_ = true;
    refreshed_at_ = now;
    refresh_at_ = now + options_.try_timeout;                      // if it fails
    (void)spare_.store(wire::MembersRequest{.subscribes = true});  // it cannot be invalid
    start(now, {}, spare_, now + refresh_interval_max, {}, true);
}

void Session::refresh_members_soon() {
    refresh_at_ = std::min(refresh_at_, refreshed_at_ + options_.try_timeout);
}

void Session::learn_members(Instant now, const Header& header, const wire::MembersReply& reply) {
    // A node that is behind must not take back the next key.
    if (!reply.cluster_keys.empty() && reply.as_of >= cluster_keys_as_of_) {
        options_.cluster_keys = reply.cluster_keys;
        cluster_keys_as_of_ = reply.as_of;
    }
    request_bytes_max_ = std::min<std::uint64_t>(reply.request_bytes_max, wire::limits::request_bytes_max);
    asks_request_bytes_max_ = false;
    // A node that was removed while it was down keeps its old list for ever.
    if (!header.leader && reply.as_of < members_as_of_) return;
    members_as_of_ = reply.as_of;
    const bool all_are_placed = endpoints_.learn(reply.members, header);
    for (EndpointId id{1}; id.value <= endpoints_.count(); ++id.value) {
        if (endpoints_.is_connected(id) && !endpoints_.wanted(id))
            disconnected(id, "it is not a member any more");
    }
    if (all_are_placed) {
        refresh_interval_ = options_.try_timeout;
        refresh_at_ = now + refresh_interval_max;
    } else {
        refresh_at_ = now + refresh_interval_;
        refresh_interval_ = std::min(refresh_interval_ * 2, refresh_interval_max);
    }
}

bool Session::may_send(const Call& call) const {
    return call.operation.bytes() + wire::limits::request_margin <=
           wire::limits::client_frame_bytes_with(request_bytes_max_.value_or(0));
}

void Session::withhold(Instant now, Slot slot) {
    calls_.remove(slot);
    calls_.append(backoff_, slot, std::min(calls_[slot].deadline, now + options_.backoff_min));
    if (request_bytes_max_ || refreshing_) return;
    asks_request_bytes_max_ = true;
    refresh_at_ = now;
}

void Session::try_again_if_taken(Slot slot) {
    const Call& call = calls_[slot];
    if (!request_bytes_max_ || may_send(call)) return try_again(slot);
    const std::size_t bytes_max = *request_bytes_max_ + wire::limits::request_margin;
    fail(slot, failure_from_answer(call, wire::beyond_setting("request", call.operation.bytes(), bytes_max)));
}

}  // namespace kvbus::client
