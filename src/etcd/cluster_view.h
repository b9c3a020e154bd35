// What kvetcd knows of the cluster without asking: from the answers that pass, and from the status of each
// member twice a second. Owned by the loop thread.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <kvbus/client.h>

#include "base/log.h"
#include "base/time.h"
#include "etcd/tasks.h"

namespace kvbus::etcd {

class ClusterView {
  public:
    ClusterView(Client& client, Tasks& tasks, std::string own_endpoint);

    void note(const Header& header);
    void note(const EndpointStatus& status);
    void tick(Instant now);

    // The node is the one beside this kvetcd, which clients take it for; any other until that has answered.
    [[nodiscard]] const Header& header() const { return header_; }
    [[nodiscard]] const std::string& own_endpoint() const { return own_endpoint_; }

    [[nodiscard]] bool hears_own_node() const;
    [[nodiscard]] bool has_leader() const;
    // Why no node answers; empty while one does.
    [[nodiscard]] const std::string& outage() const { return outage_; }
    // Only a new start can help: the nodes are of another cluster now, or refuse this kvetcd's key.
    [[nodiscard]] const std::optional<Error>& fatal_error() const { return fatal_error_; }
    [[nodiscard]] Duration time_without_leader(Instant now) const { return now - leader_seen_; }
    [[nodiscard]] std::uint64_t state_bytes() const { return state_bytes_; }  // in a node's memory
    // Of the nodes that have answered lately.
    [[nodiscard]] std::map<NodeId, const EndpointStatus*> statuses() const;

  private:
    struct Probe {
        bool is_under_way = false;
        Instant answered{};
        std::optional<EndpointStatus> status;
    };

    void probe_members();
    void note_outage(const Error& error);
    void probe(const std::string& endpoint);

    Client& client_;
    Tasks& tasks_;
    std::string own_endpoint_;
    Header header_;
    bool knows_own_node_ = false;
    std::uint64_t state_bytes_ = 0;
    Instant leader_seen_{};
    Instant next_probes_{};
    bool asks_for_members_ = false;
    bool own_node_is_foreign_ = false;
    std::string outage_;
    LogGate outage_gate_{std::chrono::seconds{30}};
    std::optional<Error> fatal_error_;
    std::vector<Member> members_;
    std::map<std::string, Probe> probes_;  // by endpoint
};

}  // namespace kvbus::etcd
