#include "kvlab/live_cluster.h"

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <future>
#include <memory>
#include <utility>

#include "base/clock.h"
#include "recording/output.h"
#include "recording/tail.h"

namespace kvbus::lab {
namespace {

constexpr std::chrono::milliseconds poll_interval{250};
constexpr std::chrono::milliseconds status_timeout{500};
constexpr std::size_t live_events_max = 2000;

std::string key_file() {
    const char* path = std::getenv("KVCTL_KEYS");
    return path == nullptr ? "" : path;
}

}  // namespace

LiveCluster::LiveCluster(const std::vector<std::string>& endpoints)
    : client_({.endpoints = endpoints,
               .timeout = status_timeout,
               .connect_timeout = poll_interval,
               .keys = key_file()}),
      begin_(monotonic_now()),
      node_count_(endpoints.size()) {
    for (const std::string& endpoint : endpoints)
        nodes_.push_back({.endpoint = endpoint});
    thread_ = std::jthread([this](const std::stop_token& stop) { watch(stop); });
}

void LiveCluster::watch(const std::stop_token& stop) {
    for (unsigned round = 0; !stop.stop_requested(); ++round) {
        poll_nodes();
        if (round % 4 == 0) find_members();
        std::this_thread::sleep_for(poll_interval);
    }
}

void LiveCluster::find_members() {
    auto list = client_.members();
    if (!list.ok()) return;
    members_ = std::move(list->members);
    for (const Member& member : members_) {
        const auto is_it = [&](const Watched& node) {
            return node.id == member.id || node.endpoint == member.client_url;
        };
        if (!member.client_url.empty() && std::ranges::none_of(nodes_, is_it))
            nodes_.push_back({.endpoint = member.client_url, .id = member.id});
    }
}

recording::Node LiveCluster::view_of(const Watched& node, const Result<EndpointStatus>& status) const {
    using recording::Process;
    using recording::Role;
    recording::Node view = node.seen;
    if (!status.ok()) {
        const bool has_left =
            node.id && !members_.empty() && std::ranges::count(members_, node.id, &Member::id) == 0;
        view.process = has_left ? Process::removed : Process::silent;
        view.role = Role::follower;
        if (view.name.empty()) view.name = node.endpoint;
        return view;
    }
    const auto leader = std::ranges::find(nodes_, status->header.leader, &Watched::id);
    view.process = Process::running;
    view.name = status->name;
    view.role = status->role == "leader"      ? Role::leader
                : status->role == "candidate" ? Role::candidate
                                              : Role::follower;
    view.term = status->header.term;
    view.leader = status->header.leader && leader != nodes_.end() ? leader - nodes_.begin() + 1 : 0;
    view.last = status->last;
    view.durable = status->durable;
    view.commit = status->commit;
    return view;
}

void LiveCluster::poll_nodes() {
    std::vector<std::future<Result<EndpointStatus>>> futures;
    futures.reserve(nodes_.size());
    for (const Watched& node : nodes_) {
        const auto promise = std::make_shared<std::promise<Result<EndpointStatus>>>();
        futures.push_back(promise->get_future());
        client_.status_async(node.endpoint, [promise](Result<EndpointStatus> status) {
            promise->set_value(std::move(status));
        });
    }
    std::vector<recording::NodeChange> changes;
    for (std::size_t i = 0; i < nodes_.size(); ++i) {
        const Result<EndpointStatus> status = futures[i].get();
        if (status.ok()) nodes_[i].id = status->header.node;
        const recording::Node view = view_of(nodes_[i], status);
        if (std::exchange(nodes_[i].seen, view) != view) changes.push_back({.node = i + 1, .now = view});
    }
    const std::lock_guard lock(mutex_);
    // The first poll records the initial state, at time 0.
    const recording::Microseconds now =
        recording_.events.empty() ? 0 : to_microseconds(monotonic_now() - begin_);
    for (recording::NodeChange& change : changes)
        narrator_.see(recording_.events.emplace_back(recording::Event{now, std::move(change)}));
    recording_.end = now;
    recording_.sentences = narrator_.sentences();
    recording::keep_tail(recording_, live_events_max);
    node_count_ = nodes_.size();
}

std::string LiveCluster::json() const {
    const std::lock_guard lock(mutex_);
    return recording::to_json(
        recording_, {.title = "A live cluster",
                     .about = "Real processes, asked for their status four times a second. Write to them "
                              "with kvctl, or end one with kill -9. Their messages cannot be seen from here.",
                     .nodes = node_count_});
}

}  // namespace kvbus::lab
