// The status of all members at one moment, for top and doctor.
#pragma once

#include <chrono>
#include <vector>

#include "kvctl/monitor/each_member.h"
#include "wire/node_status.h"

namespace kvbus::kvctl {

struct MemberReport {
    wire::NodeStatus status;
    // The offset of the member's clock from this machine's, beyond what the round trip explains.
    std::chrono::milliseconds clock_offset{};
    std::vector<NodeSetting> settings{};  // for doctor, if the caller may see them
};

using Survey = std::vector<MemberAnswer<MemberReport>>;

[[nodiscard]] Survey survey(Client& client, const std::vector<Member>& members);

// A witness may be out of a client's reach, so each is described by the member that has heard it last.
[[nodiscard]] std::vector<PeerStatus> witnesses_in(const Survey& survey);

// Returns the member that claims leadership in the highest term, or null.
[[nodiscard]] const wire::NodeStatus* leader_in(const Survey& survey);

}  // namespace kvbus::kvctl
