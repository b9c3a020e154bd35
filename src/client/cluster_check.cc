#include "client/cluster_check.h"

#include <algorithm>

namespace kvbus::client {
namespace {

constexpr Duration first_answer_wait = std::chrono::seconds{3};
constexpr Duration further_answers_wait = std::chrono::milliseconds{50};  // or as long as the first took

}  // namespace

ClusterCheck::ClusterCheck(std::size_t count, Duration connect_timeout)
    : given_(count < 2 ? 0 : count), timeout_(std::min(first_answer_wait, connect_timeout / 4)) {}

bool ClusterCheck::has_question_for(EndpointId endpoint) const {
    return endpoint.value <= given_.size() && given_[endpoint.value - 1].stage < Stage::asked;
}

void ClusterCheck::asked(Instant now, EndpointId endpoint) {
    given_[endpoint.value - 1].stage = Stage::asked;
    if (deadline_ == never) asked_at_ = now;
    deadline_ = std::min(deadline_, now + timeout_);
}

void ClusterCheck::answered(Instant now, EndpointId endpoint, std::optional<Header> header) {
    if (endpoint.value > given_.size() || given_[endpoint.value - 1].stage != Stage::asked) return;
    given_[endpoint.value - 1] = {Stage::answered, header};
    deadline_ = std::min(deadline_, now + std::max(further_answers_wait, now - asked_at_));
}

void ClusterCheck::disconnected(EndpointId endpoint) {
    if (endpoint.value <= given_.size()) given_[endpoint.value - 1] = {Stage::down, std::nullopt};
}

Instant ClusterCheck::deadline() const {
    const auto is_settled = [](const Given& each) {
        return each.stage == Stage::down || each.stage == Stage::answered;
    };
    return deadline_ != never && std::ranges::all_of(given_, is_settled) ? Instant{} : deadline_;
}

Result<void> ClusterCheck::compare(const Endpoints& endpoints) const {
    EndpointId first;
    ClusterId cluster;
    for (EndpointId id{1}; id.value <= given_.size(); ++id.value) {
        const auto& header = given_[id.value - 1].header;
        if (!header || header->cluster == cluster) continue;
        if (first) {
            return Error{Code::wrong_cluster,
                         endpoints.url(first) + " and " + endpoints.url(id) +
                             " belong to different clusters, so nothing was sent; name the endpoints of one "
                             "cluster only ('kvctl endpoint status' tells them apart)"};
        }
        first = id;
        cluster = header->cluster;
    }
    return {};
}

Result<void> ClusterCheck::conclude(Endpoints& endpoints) {
    deadline_ = never;
    if (Result<void> same = compare(endpoints); !same) {
        std::ranges::fill(given_, Given{});
        return same;
    }
    for (EndpointId id{1}; id.value <= given_.size(); ++id.value) {
        if (const auto& header = given_[id.value - 1].header) (void)endpoints.learn(id, *header, nullptr);
    }
    given_.clear();
    return {};
}

}  // namespace kvbus::client
