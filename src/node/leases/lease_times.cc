#include "node/leases/lease_times.h"

#include <utility>

#include "base/sometimes.h"

namespace kvbus::node {
namespace {

constexpr Duration lease_time_patience = std::chrono::milliseconds{200};

}  // namespace

void LeaseTimes::ask_leader(Instant now, Waiting waiting) {
    if (!answers_.admit_request(waiting.asker, 0)) return;
    sometimes(Sometimes::lease_time_asked_of_leader);
    if (replica_.role.leader && !replica_.leads())
        peers_.send(replica_.role.leader, wire::LeaseTimeRequest{next_id_, waiting.request.lease});
    waiting.asked = now;
    waiting_.emplace(next_id_++, std::move(waiting));
}

std::optional<LeaseTimes::Waiting> LeaseTimes::take(const wire::LeaseTimeReply& reply) {
    auto found = waiting_.extract(reply.id);
    if (!found) return std::nullopt;
    answers_.release(found.mapped().asker, 0);
    return std::move(found.mapped());
}

std::vector<LeaseTimes::Waiting> LeaseTimes::take_overdue(Instant now) {
    std::vector<Waiting> overdue;
    while (!waiting_.empty() && now - waiting_.begin()->second.asked >= lease_time_patience) {
        overdue.push_back(std::move(waiting_.extract(waiting_.begin()).mapped()));
        answers_.release(overdue.back().asker, 0);
    }
    return overdue;
}

void LeaseTimes::on_request(Instant now, NodeId from, const wire::LeaseTimeRequest& request) {
    if (const auto left = known(now, request.lease))
        peers_.send(from, wire::LeaseTimeReply{request.id, *left});
}

}  // namespace kvbus::node
