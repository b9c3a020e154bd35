#include "kvctl/monitor/survey.h"

#include "base/clock.h"
#include "client/extensions.h"

namespace kvbus::kvctl {

Survey survey(Client& client, const std::vector<Member>& members) {
    return ask_members<Seen>(members, [&](const std::string& endpoint) -> Result<Seen> {
        const std::chrono::milliseconds asked = time_of_day();
        auto status = client::full_status(client, endpoint);
        if (!status) return status.error();
        const std::chrono::milliseconds told{status->time_of_day_ms};
        const auto offset = told - std::clamp(told, asked, std::max(asked, time_of_day()));
        return Seen{std::move(*status), told.count() == 0 ? told : offset};
    });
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
