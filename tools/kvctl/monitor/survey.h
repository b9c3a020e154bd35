// The status of all members at one moment, for top and doctor.
#pragma once

#include <chrono>
#include <vector>

#include "kvctl/monitor/each_member.h"
#include "wire/node_status.h"

namespace kvbus::kvctl {

struct Seen {
    wire::NodeStatus status;
    // Of its clock against this machine's, as far as the round trip cannot explain it.
    std::chrono::milliseconds clock_offset{};
    std::vector<NodeSetting> settings{};  // for doctor, if the caller may see them
};

using Survey = std::vector<MemberAnswer<Seen>>;

[[nodiscard]] Survey survey(Client& client, const std::vector<Member>& members);

// Of those that say that they lead, the one with the highest term; or null.
[[nodiscard]] const wire::NodeStatus* leader_in(const Survey& survey);

}  // namespace kvbus::kvctl
