#include "kvctl/command.h"

#include <algorithm>
#include <thread>
#include <utility>

#include "base/clock.h"
#include "client/extensions.h"
#include "kvctl/exit_status.h"

namespace kvbus::kvctl {

Finish fail(int status, std::string message) {
    return {status, {}, {std::move(message)}};
}

Finish fail(const Error& error) {
    return fail(exit_status_of(error.code), error.message);
}

Finish fail_on_argument(const Error& error) {
    return error.code == Code::invalid_argument ? fail(exit_arguments, error.message) : fail(error);
}

Client& connect(const Globals& globals) {
    return globals.session->client(globals);
}

Client& connect_for_long(const Globals& globals) {
    globals.session->outlive_endpoints();
    return connect(globals);
}

Globals with_calls_within(Globals globals, Duration timeout) {
    constexpr Duration call_min = std::chrono::seconds{2};  // outlasts an election
    globals.timeout = std::min(globals.timeout, std::max(timeout, call_min));
    return globals;
}

Result<AuthResult> auth_of(const Globals& globals, Client& client, bool serializable) {
    if (globals.keys.empty() && !globals.is_at_etcd_port()) return AuthResult{};
    Result<AuthResult> auth = client::auth(client, {.serializable = serializable});
    // A kvd without keys has no users. A refused certificate fails the next call in the same way.
    const bool has_no_users =
        !auth && auth.error().code == Code::unauthenticated && globals.keys.empty() && globals.token.empty();
    if (has_no_users) return AuthResult{};
    return auth;
}

Result<void> await_connection(const Globals& globals) {
    if (!globals.dial_chosen) return {};
    if (!globals.keys.empty() || globals.is_at_etcd_port()) {  // a read may not be allowed
        const auto members = connect(globals).members();
        return members || members.error().code != Code::connection ? Result<void>{} : members.error();
    }
    const auto answer = connect(globals).get("health", {.serializable = true, .count_only = true});
    if (!answer.ok() && answer.error().code == Code::connection) return answer.error();
    return {};
}

Result<wire::NodeStatus> await_status(const Globals& globals, Client& client, const std::string& endpoint) {
    const Instant until = monotonic_now() + std::min(globals.dial_timeout, globals.timeout);
    while (true) {
        auto status = client::full_status(client, endpoint);
        if (status.ok() || status.error().code != Code::connection || !globals.dial_chosen ||
            monotonic_now() >= until)
            return status;
        std::this_thread::sleep_for(std::chrono::milliseconds{10});
    }
}

}  // namespace kvbus::kvctl
