#include "migration/members/kvbus_members.h"

#include <algorithm>
#include <numeric>

#include <fmt/format.h>

#include "base/clock.h"
#include "base/log.h"
#include "process/interruption.h"

namespace kvbus::migration {
namespace {

// Members greet each other every second, so this leaves time for a long round trip and a lost greeting.
constexpr Duration greeting_timeout = std::chrono::seconds{5};
constexpr Duration greeting_poll_interval = std::chrono::milliseconds{100};

struct MemberState {
    std::string name;
    bool is_learner = false;
    bool is_up = false;
    std::vector<Alarm> alarms;
};

wire::LinkStatus link_to(NodeId peer, const wire::NodeStatus& status) {
    const auto link = std::ranges::find(status.links, peer, &wire::LinkStatus::peer);
    return link == status.links.end() ? wire::LinkStatus{} : *link;
}

std::uint64_t answered_greetings(const wire::LinkStatus& link) {
    return std::reduce(link.round_trips.counts.begin(), link.round_trips.counts.end());
}

// A member is up if it has answered a greeting since the earlier status of the same node.
std::vector<MemberState> states_in(const wire::NodeStatus& status, const wire::NodeStatus& earlier) {
    std::vector<MemberState> states{{status.name, status.is_learner, true, status.alarms}};
    for (const PeerStatus& peer : status.peers) {
        const wire::LinkStatus link = link_to(peer.id, status);
        const bool has_answered = answered_greetings(link) > answered_greetings(link_to(peer.id, earlier));
        states.push_back({peer.name.empty() ? fmt::format("{:x}", peer.id.value) : peer.name, peer.is_learner,
                          has_answered && !peer.is_silent(), link.alarms});
    }
    return states;
}

Result<void> check_health(const std::vector<MemberState>& states) {
    for (const MemberState& member : states) {
        if (!member.is_up)
            return Error{Code::unavailable,
                         "kvbus's member " + member.name + " does not answer; start it, or see its log"};
        if (member.alarms.empty()) continue;
        const Alarm& alarm = member.alarms.front();
        return Error{Code::no_space,
                     fmt::format("kvbus's member {} has the alarm {}: {}", member.name, alarm.type,
                                 alarm.message.empty() ? "see its log" : alarm.message)};
    }
    return {};
}

Result<void> check_states(const Options& options, const std::vector<MemberState>& states,
                          std::size_t etcd_voters) {
    const std::size_t voters = std::ranges::count(states, false, &MemberState::is_learner);
    if (voters >= etcd_voters || options.allows_fewer_voters) return check_health(states);
    return Error{
        Code::unsupported,
        fmt::format("etcd has {} voting members, and kvbus has {}. List all members in initial-cluster "
                    "and start them with empty data directories, or pass --allow-fewer-voters",
                    etcd_voters, voters)};
}

}  // namespace

Result<void> check_kvbus_members(const Options& options, Target& target, std::size_t etcd_voters) {
    Result<wire::NodeStatus> first = target.status();
    if (!first) return first.error();
    std::vector<MemberState> states = states_in(*first, *first);
    for (Instant deadline = monotonic_now() + greeting_timeout;
         !check_health(states) && monotonic_now() < deadline;) {
        if (Result<void> waited = pause_for(greeting_poll_interval); !waited) return waited;
        const Result<wire::NodeStatus> status = target.status();
        if (!status) return status.error();
        if (status->header.node != first->header.node) {  // The client has moved to the leader.
            first = status;
            deadline = monotonic_now() + greeting_timeout;
        }
        states = states_in(*status, *first);
    }
    for (const MemberState& member : states)
        log_info(fmt::format("kvbus's member {}: {}, {}{}", member.name,
                             member.is_learner ? "learner" : "voter",
                             member.is_up ? "runs" : "does not answer",
                             member.alarms.empty() ? "" : ", has the alarm " + member.alarms.front().type));
    return check_states(options, states, etcd_voters);
}

Result<void> recheck_kvbus_members(const Options& options, Target& target, std::size_t etcd_voters) {
    const Result<wire::NodeStatus> status = target.status();
    return status ? check_states(options, states_in(*status, {}), etcd_voters) : status.error();
}

}  // namespace kvbus::migration
