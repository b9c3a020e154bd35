#include "kvctl/monitor/survey.h"

#include "base/clock.h"
#include "client/extensions.h"

namespace kvbus::kvctl {

Survey survey(Client& client, const std::vector<Member>& members) {
    return ask_members<MemberReport>(members, [&](const std::string& endpoint) -> Result<MemberReport> {
        const std::chrono::milliseconds asked = time_of_day();
        auto status = client::full_status(client, endpoint);
        if (!status) return status.error();
        const std::chrono::milliseconds reported{status->time_of_day_ms};
        const auto offset = reported - std::clamp(reported, asked, std::max(asked, time_of_day()));
        return MemberReport{std::move(*status), reported.count() == 0 ? reported : offset};
    });
}

std::vector<PeerStatus> witnesses_in(const Survey& survey) {
    std::vector<PeerStatus> witnesses;
    for (const auto& [member, report] : survey) {
        if (!report) continue;
        for (const PeerStatus& peer : report->status.peers) {
            if (!report->status.is_witness(peer.id)) continue;
            const auto known = std::ranges::find(witnesses, peer.id, &PeerStatus::id);
            if (known == witnesses.end()) {
                witnesses.push_back(peer);
            } else if (peer.silence_ms < known->silence_ms) {
                *known = peer;
            }
        }
    }
    return witnesses;
}

const wire::NodeStatus* leader_in(const Survey& survey) {
    const wire::NodeStatus* leader = nullptr;
    for (const auto& [member, seen] : survey) {
        if (seen && seen->status.role == "leader" &&
            (leader == nullptr || seen->status.header.term > leader->header.term))
            leader = &seen->status;
    }
    return leader;
}

}  // namespace kvbus::kvctl
