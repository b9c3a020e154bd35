#include "etcd/cluster_view.h"

#include <algorithm>

#include "base/clock.h"

namespace kvbus::etcd {
namespace {

constexpr Duration probe_interval = std::chrono::milliseconds{500};
constexpr Duration answer_lasts = 3 * probe_interval;

}  // namespace

ClusterView::ClusterView(Client& client, Tasks& tasks, std::string own_endpoint)
    : client_(client), tasks_(tasks), own_endpoint_(std::move(own_endpoint)) {}

void ClusterView::note(const Header& header) {
    if (header_.cluster && header.cluster != header_.cluster) return;
    header_.cluster = header.cluster;
    header_.term = std::max(header_.term, header.term);
    header_.revision = std::max(header_.revision, header.revision);
    if (!knows_own_node_) header_.node = header.node;
    if (!header.leader) return;
    header_.leader = header.leader;
    leader_seen_ = monotonic_now();
}

void ClusterView::note(const EndpointStatus& status) {
    const bool is_foreign = header_.cluster && status.header.cluster != header_.cluster;
    if (status.endpoint == own_endpoint_) own_node_is_foreign_ = is_foreign;
    if (is_foreign) return;
    note(status.header);
    if (status.header.leader == status.header.node) state_bytes_ = status.memory_bytes;
    Probe& probe = probes_[status.endpoint];
    probe.answered = monotonic_now();
    probe.status = status;
    if (status.endpoint != own_endpoint_) return;
    header_.node = status.header.node;
    knows_own_node_ = true;
}

void ClusterView::tick(Instant now) {
    if (now < next_probes_) return;
    next_probes_ = now + probe_interval;
    std::erase_if(probes_, [&](const auto& each) {
        return !each.second.is_under_way && now - each.second.answered > answer_lasts;
    });
    probe_members();
    probe(own_endpoint_);
    for (const Member& member : members_)
        if (!member.client_url.empty()) probe(member.client_url);
}

void ClusterView::probe_members() {
    if (std::exchange(asks_for_members_, true)) return;
    client_.members_async(tasks_.on_loop([this](Result<MemberList>& list) {
        asks_for_members_ = false;
        if (!list) return note_outage(list.error());
        if (!std::exchange(outage_, {}).empty()) log_info("kvetcd reaches its cluster again");
        note(list->header);
        members_ = std::move(list->members);
    }));
}

// Clients' revisions, leases and tokens belong to the former cluster, so their connections must end.
void ClusterView::note_outage(const Error& error) {
    if (!statuses().empty()) return;
    outage_ = error.message;
    if (error.code == Code::wrong_cluster || own_node_is_foreign_) {
        fatal_error_ = Error{Code::wrong_cluster,
                             "its nodes belong to another cluster now, probably after a restore; it exits, "
                             "and serves that cluster when it is started again"};
    } else if (error.code == Code::unauthenticated) {
        fatal_error_ = Error{error.code, "no node accepts its gateway-key any more (" + error.message +
                                             "); it exits, and reads that file when it is started again"};
    } else if (outage_gate_.pass(monotonic_now())) {
        log_warn("kvetcd reaches no node: " + error.message);
    }
}

void ClusterView::probe(const std::string& endpoint) {
    if (std::exchange(probes_[endpoint].is_under_way, true)) return;
    client_.status_async(endpoint, tasks_.on_loop([this, endpoint](const Result<EndpointStatus>& status) {
        probes_[endpoint].is_under_way = false;
        if (status) note(*status);
    }));
}

bool ClusterView::hears_own_node() const {
    return knows_own_node_ && statuses().contains(header_.node);
}

bool ClusterView::has_leader() const {
    return time_without_leader(monotonic_now()) < answer_lasts;
}

std::map<NodeId, const EndpointStatus*> ClusterView::statuses() const {
    const Instant now = monotonic_now();
    std::map<NodeId, const EndpointStatus*> statuses;
    for (const auto& [endpoint, probe] : probes_)
        if (probe.status && now - probe.answered < answer_lasts)
            statuses[probe.status->header.node] = &*probe.status;
    return statuses;
}

}  // namespace kvbus::etcd
