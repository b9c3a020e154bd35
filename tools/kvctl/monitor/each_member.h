// Sends the same request to all members concurrently.
#pragma once

#include <algorithm>
#include <vector>

#include "kvctl/each_endpoint.h"
#include "kvctl/exit_status.h"

namespace kvbus::kvctl {

template <class T>
struct MemberAnswer {
    Member member;
    Result<T> answer;
};

// ask(endpoint) returns a Result<T>. The answers come in the order of the members' names.
template <class T, class Ask>
std::vector<MemberAnswer<T>> ask_members(std::vector<Member> members, const Ask& ask) {
    std::ranges::sort(members, {}, &Member::name);
    std::vector<std::string> endpoints;
    endpoints.reserve(members.size());
    for (const Member& member : members)
        endpoints.push_back(member.client_url);
    auto answers = ask_each<Result<T>>(endpoints, [&](const std::string& endpoint) -> Result<T> {
        if (endpoint.empty()) return Error{Code::connection, std::string(place_unknown)};
        return ask(endpoint);
    });
    std::vector<MemberAnswer<T>> all;
    all.reserve(members.size());
    for (std::size_t at = 0; at < members.size(); ++at)
        all.push_back({std::move(members[at]), std::move(answers[at])});
    return all;
}

// Produces an error for each member that gave no answer.
template <class T>
Finish failures_of(const std::vector<MemberAnswer<T>>& answers) {
    Finish finish;
    for (const auto& [member, answer] : answers) {
        if (answer) continue;
        const bool is_older = answer.error().code == Code::unsupported;
        finish.status = exit_status_of(answer.error().code);
        finish.errors.push_back(
            member.name + ": " +
            (is_older ? "its release cannot tell that; upgrade it" : answer.error().message));
    }
    return finish;
}

}  // namespace kvbus::kvctl
