#include "kvctl/monitor/examination.h"

#include <utility>

#include "client/extensions.h"

namespace kvbus::kvctl {

Examination examine(Client& client, const std::vector<Member>& members, bool has_key_file) {
    Survey nodes = survey(client, members);
    const auto auth = !has_key_file ? Result<AuthResult>(AuthResult{})
                                    : client::auth(client, wire::AuthRequest{.serializable = true});
    const bool may_see_settings = auth && (!auth->state.is_enabled || !auth->state.nodes.empty());
    for (auto& [member, seen] : nodes) {
        if (!seen || !may_see_settings) continue;
        if (auto list = client.settings(member.client_url)) seen->settings = std::move(list->settings);
    }
    std::vector<Finding> findings = diagnose(nodes, auth ? auth->state : AuthState{});
    return {std::move(nodes), std::move(findings)};
}

}  // namespace kvbus::kvctl
