// What kvetcd knows of the cluster without asking: from the answers that pass, and from the status of its
// own node twice a second. Other nodes are asked only while that node is silent or has no leader. Owned by
// the loop thread.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include <kvbus/client.h>

#include "base/log.h"
#include "base/time.h"
#include "etcd/tasks.h"
#include "etcd/threads/node_link.h"
#include "wire/node_status.h"

namespace kvbus::etcd {

using Clock = std::function<Instant()>;

class ClusterView {
  public:
    ClusterView(Client& client, Tasks& tasks, std::string own_endpoint, Clock now);

    void note(const Header& header);
    void note(const wire::NodeStatus& status);
    void note(LeaderState state);
    bool tick(Instant now);  // true: it has asked its own node

    // The node is the one beside this kvetcd, which clients take it for; any other until that has answered.
    [[nodiscard]] const Header& header() const { return header_; }
    [[nodiscard]] const std::string& own_endpoint() const { return own_endpoint_; }

    [[nodiscard]] const wire::NodeStatus* own_status() const;  // null: that node has not answered lately
    [[nodiscard]] bool hears_any_node() const;
    [[nodiscard]] bool has_leader() const;
    // Why no node answers; empty while one does.
    [[nodiscard]] const std::string& outage() const { return outage_; }
    // Only a new start can help: the nodes are of another cluster now, or refuse this kvetcd's key.
    [[nodiscard]] const std::optional<Error>& fatal_error() const { return fatal_error_; }
    [[nodiscard]] Duration time_without_leader(Instant now) const { return now - leader_seen_; }
    // Only a node in the same process reports these two. The first is negative outside of an election.
    [[nodiscard]] Duration time_in_election(Instant now) const { return now - leader_lost_; }
    [[nodiscard]] bool is_cut_off() const { return is_cut_off_; }
    // The furthest that any node has reported.
    [[nodiscard]] machine::MigrationPhase migration() const { return migration_; }
    [[nodiscard]] bool has_data() const { return has_data_; }                 // by the same reports
    [[nodiscard]] std::uint64_t state_bytes() const { return state_bytes_; }  // in a node's memory

  private:
    void probe_own_node();
    void probe_other_node();
    void ask_status(const std::string& endpoint, std::function<void(bool has_answered)> done);
    void note_answer();
    [[nodiscard]] Duration answer_lasts() const;
    void note_outage(const Error& error);

    Client& client_;
    Tasks& tasks_;
    std::string own_endpoint_;
    Clock now_;
    Header header_;
    std::optional<wire::NodeStatus> own_status_;
    Instant own_answered_{};
    Instant any_answered_{};
    std::uint64_t state_bytes_ = 0;
    machine::MigrationPhase migration_ = machine::MigrationPhase::none;
    bool has_data_ = false;
    Instant leader_seen_{};
    Instant leader_lost_ = never;
    bool is_cut_off_ = false;
    Instant next_probes_{};
    Duration round_trip_{};  // of the last status request that was answered
    bool asks_own_node_ = false;
    bool asks_other_node_ = false;
    bool own_node_is_foreign_ = false;
    std::string outage_;
    LogGate outage_gate_{std::chrono::seconds{30}};
    std::optional<Error> fatal_error_;
};

}  // namespace kvbus::etcd
