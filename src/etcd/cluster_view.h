// The cached state of the cluster, from the headers of replies and from polling the local node's status.
// Other nodes are polled only while the local one is silent or has no leader. Owned by the loop thread.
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
    bool tick(Instant now);  // Returns whether it has polled the local node.

    // The header names the local node once that has answered, and any other node before.
    [[nodiscard]] const Header& header() const { return header_; }
    [[nodiscard]] const std::string& own_endpoint() const { return own_endpoint_; }

    [[nodiscard]] const wire::NodeStatus* own_status() const;  // Returns null without a recent answer.
    [[nodiscard]] bool reaches_any_node() const;
    [[nodiscard]] bool has_leader() const;
    // Returns why no node answers, or "" while one does.
    [[nodiscard]] const std::string& outage() const { return outage_; }
    // This error needs a restart: the nodes belong to another cluster now, or refuse the gateway's key.
    [[nodiscard]] const std::optional<Error>& fatal_error() const { return fatal_error_; }
    [[nodiscard]] Duration time_without_leader(Instant now) const { return now - leader_seen_; }
    // Only a node in the same process reports these two. The first is negative outside of an election.
    [[nodiscard]] Duration time_in_election(Instant now) const { return now - leader_lost_; }
    [[nodiscard]] bool is_cut_off() const { return is_cut_off_; }
    // These two return the most advanced state that any node has reported.
    [[nodiscard]] machine::MigrationPhase migration() const { return migration_; }
    [[nodiscard]] bool has_data() const { return has_data_; }
    [[nodiscard]] std::uint64_t state_bytes() const { return state_bytes_; }

  private:
    void probe_own_node();
    void probe_other_node();
    void ask_status(const std::string& endpoint, std::function<void(bool has_answered)> done);
    void note_answer();
    [[nodiscard]] Duration status_lifetime() const;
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
    Duration round_trip_{};  // The last successful status request took this long.
    bool is_probing_own_node_ = false;
    bool is_probing_other_node_ = false;
    bool own_node_is_foreign_ = false;
    std::string outage_;
    LogGate outage_gate_{std::chrono::seconds{30}};
    std::optional<Error> fatal_error_;
};

}  // namespace kvbus::etcd
