#include "etcd/cluster_view.h"

#include <algorithm>
#include <utility>

#include "client/extensions.h"

namespace kvbus::etcd {
namespace {

constexpr Duration probe_interval = std::chrono::milliseconds{500};
constexpr Duration tick_gap_max = std::chrono::milliseconds{400};  // A longer gap is a pause of the process.

}  // namespace

ClusterView::ClusterView(Client& client, Tasks& tasks, std::string own_endpoint, Clock now)
    : client_(client), tasks_(tasks), own_endpoint_(std::move(own_endpoint)), now_(std::move(now)) {}

void ClusterView::note(const Header& header) {
    if (header_.cluster && header.cluster != header_.cluster) return;
    header_.cluster = header.cluster;
    header_.term = std::max(header_.term, header.term);
    header_.revision = std::max(header_.revision, header.revision);
    if (!own_status_) header_.node = header.node;
    if (!header.leader) return;
    header_.leader = header.leader;
    has_had_leader_ = true;
    leader_seen_ = now_();
}

void ClusterView::note(const wire::NodeStatus& status) {
    const bool is_foreign = header_.cluster && status.header.cluster != header_.cluster;
    if (status.endpoint == own_endpoint_) own_node_is_foreign_ = is_foreign;
    if (is_foreign) return;
    note(status.header);
    if (status.header.leader) state_bytes_ = status.memory_bytes;
    migration_ = std::max(migration_, status.migration());
    has_data_ = has_data_ || status.header.revision > Revision{1};
    note_answer();
    if (status.endpoint != own_endpoint_) return;
    own_status_ = status;
    own_answered_ = any_answered_;
    header_.node = status.header.node;
}

void ClusterView::note(LeaderState state) {
    if (leader_state_ == LeaderState::known || state == LeaderState::known) leader_seen_ = now_();
    leader_state_ = state;
    has_had_leader_ = has_had_leader_ || state == LeaderState::known;
    next_probes_ = at_once;
}

bool ClusterView::tick(Instant now) {
    for (Instant* event : {&leader_seen_, &own_answered_, &any_answered_})
        *event = now - time_since(*event, now);
    last_tick_ = now;
    if (now < next_probes_) return false;
    // Clients wait for the end of a cutover, so each tick asks for it.
    next_probes_ = machine::is_in_progress(migration_) ? now : now + probe_interval;
    if (is_probing_own_node_ || own_status() == nullptr || !own_status_->header.leader) probe_other_node();
    probe_own_node();
    return true;
}

void ClusterView::probe_own_node() {
    if (std::exchange(is_probing_own_node_, true)) return;
    ask_status(own_endpoint_, [this](bool has_answered) {
        is_probing_own_node_ = false;
        if (!has_answered) probe_other_node();
    });
}

void ClusterView::ask_status(const std::string& endpoint, std::function<void(bool has_answered)> done) {
    auto use = [this, asked = now_(), done = std::move(done)](const Result<wire::NodeStatus>& status) {
        if (status) {
            round_trip_ = now_() - asked;
            note(*status);
        }
        done(status.ok());
    };
    client::full_status_async(client_, endpoint, tasks_.on_loop(std::move(use)));
}

// The client library chooses the node: the leader, if it can.
void ClusterView::probe_other_node() {
    if (std::exchange(is_probing_other_node_, true)) return;
    client_.members_async(tasks_.on_loop([this](const Result<MemberList>& list) {
        is_probing_other_node_ = false;
        if (!list) return note_outage(list.error());
        note(list->header);
        note_answer();
        const auto member = std::ranges::find(list->members, list->header.node, &Member::id);
        if (member != list->members.end() && !member->client_url.empty())
            ask_status(member->client_url, [](bool) {});
    }));
}

void ClusterView::note_answer() {
    any_answered_ = now_();
    if (!std::exchange(outage_, {}).empty()) log_info("etcd's API reaches its cluster again");
}

// Clients' revisions, leases and tokens belong to the former cluster, so their connections must end.
void ClusterView::note_outage(const Error& error) {
    if (reaches_any_node()) return;
    outage_ = error.message;
    if (error.code == Code::wrong_cluster || own_node_is_foreign_) {
        fatal_error_ = Error{Code::wrong_cluster,
                             "its members belong to another cluster now, probably after a restore; it exits, "
                             "and serves that cluster when it is started again"};
    } else if (error.code == Code::unauthenticated) {
        fatal_error_ = Error{error.code, "no member accepts its gateway-key any more (" + error.message +
                                             "); it exits, and reads that file when it is started again"};
    } else if (outage_gate_.pass(now_())) {
        log_warn("etcd's API reaches no member: " + error.message);
    }
}

Duration ClusterView::status_lifetime() const {
    constexpr int probes_missed_max = 3;  // One late answer must not count as an outage.
    return probes_missed_max * probe_interval + round_trip_;
}

Duration ClusterView::time_since(Instant event, Instant now) const {
    const Instant running_until = last_tick_ == never ? now : std::min(now, last_tick_ + tick_gap_max);
    return std::max(running_until - event, Duration{});
}

Duration ClusterView::time_without_leader(Instant now) const {
    return leader_state_ == LeaderState::known && outage_.empty() ? Duration{}
                                                                  : time_since(leader_seen_, now);
}

const wire::NodeStatus* ClusterView::own_status() const {
    return own_status_ && time_since(own_answered_, now_()) < status_lifetime() ? &*own_status_ : nullptr;
}

bool ClusterView::reaches_any_node() const {
    return time_since(any_answered_, now_()) < status_lifetime();
}

bool ClusterView::has_leader() const {
    return has_had_leader_ && leader_state_ != LeaderState::cut_off &&
           time_without_leader(now_()) < status_lifetime();
}

}  // namespace kvbus::etcd
