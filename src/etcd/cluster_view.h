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
    void ask_status(const std::string& endpoint, std::function<void(bool has_answered)> done);

    // The header names the local node once that has answered, and any other node before.
    [[nodiscard]] const Header& header() const { return header_; }
    [[nodiscard]] const std::string& own_endpoint() const { return own_endpoint_; }

    [[nodiscard]] const wire::NodeStatus* own_status() const;  // Returns null without a recent answer.
    [[nodiscard]] bool reaches_any_node() const;
    [[nodiscard]] bool has_leader() const;
    [[nodiscard]] bool has_had_leader() const { return has_had_leader_; }
    // Returns why no node answers, or "" while one does.
    [[nodiscard]] const std::string& outage() const { return outage_; }
    // An error that needs a restart: the nodes belong to another cluster now, or refuse the gateway's key.
    [[nodiscard]] const std::optional<Error>& fatal_error() const { return fatal_error_; }
    // A pause of this process does not count, since it could hear nobody meanwhile.
    [[nodiscard]] Duration time_without_leader(Instant now) const;
    // Only a node in the same process tells this at once.
    [[nodiscard]] bool is_in_election() const {
        return leader_state_.value_or(LeaderState::known) != LeaderState::known;
    }

    // migration() and has_data() return the most advanced state that any node has reported.
    [[nodiscard]] machine::MigrationPhase migration() const { return migration_; }
    [[nodiscard]] bool has_data() const { return has_data_; }
    [[nodiscard]] std::uint64_t state_bytes() const { return state_bytes_; }

  private:
    void probe_own_node();
    void probe_other_node();
    void note_answer();
    [[nodiscard]] Duration status_lifetime() const;
    [[nodiscard]] Duration time_since(Instant event, Instant now) const;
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
    Instant leader_seen_ = now_();  // or the start, while there has been none
    bool has_had_leader_ = false;
    std::optional<LeaderState> leader_state_;  // of a node in the same process
    Instant last_tick_ = never;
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
