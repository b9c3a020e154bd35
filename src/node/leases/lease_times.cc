#include "node/leases/lease_times.h"

#include <utility>

#include "base/sometimes.h"

namespace kvbus::node {

void LeaseTimes::ask_leader(Instant now, Waiting waiting) {
    if (!answers_.admit_request(waiting.requester, 0)) return;
    sometimes(Sometimes::lease_time_asked_of_leader);
    send(now, next_id_, waiting);
    waiting_.emplace(next_id_++, std::move(waiting));
}

void LeaseTimes::send(Instant now, std::uint64_t id, Waiting& waiting) {
    if (replica_.role.leader && !replica_.leads())
        peers_.send(replica_.role.leader, wire::LeaseTimeRequest{id, waiting.request.lease});
    waiting.asked = now;
}

std::optional<LeaseTimes::Waiting> LeaseTimes::take(const wire::LeaseTimeReply& reply) {
    auto found = waiting_.extract(reply.id);
    if (!found) return std::nullopt;
    answers_.release(found.mapped().requester, 0);
    return std::move(found.mapped());
}

std::vector<LeaseTimes::Waiting> LeaseTimes::take_overdue(Instant now) {
    std::vector<Waiting> overdue;
    for (auto next = waiting_.begin(); next != waiting_.end();) {
        const auto current = next++;
        Waiting& waiting = current->second;
        const auto lease = replica_.machine.lease(waiting.request.lease, false);
        if (now >= waiting.deadline || replica_.leads() || !lease || !lease->is_delegated) {
            answers_.release(waiting.requester, 0);
            overdue.push_back(std::move(waiting_.extract(current).mapped()));
        } else if (now - waiting.asked >= config_.resend_interval()) {
            send(now, current->first, waiting);
        }
    }
    return overdue;
}

void LeaseTimes::on_request(Instant now, NodeId from, const wire::LeaseTimeRequest& request) {
    if (const auto left = known(now, request.lease))
        peers_.send(from, wire::LeaseTimeReply{request.id, *left});
}

}  // namespace kvbus::node
