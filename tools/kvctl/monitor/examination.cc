#include "kvctl/monitor/examination.h"

#include <utility>

#include "client/extensions.h"

namespace kvbus::kvctl {

Examination examine(const Globals& globals, Client& client, const std::vector<Member>& members) {
    Survey nodes = survey(client, members);
    const auto auth = auth_of(globals, client, /*serializable=*/true);
    const bool may_see_settings = auth && (!auth->state.is_enabled || client::is_of_root(*auth));
    for (auto& [member, seen] : nodes) {
        if (!seen || !may_see_settings) continue;
        if (auto list = client.settings(member.client_url)) seen->settings = std::move(list->settings);
    }
    std::vector<Finding> findings = diagnose(nodes, auth ? auth->state : AuthState{});
    return {std::move(nodes), std::move(findings)};
}

}  // namespace kvbus::kvctl
