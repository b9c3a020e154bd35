// Finds every member of etcd, and later the proof that it has stopped. One thread.
//
// A member has stopped when it has closed an idle connection, no longer answers at its client URLs, and its
// peer ports refuse connections. src/migration/README.md explains why all three are needed.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "migration/source.h"

namespace kvbus::migration {

class EtcdMembers {
  public:
    // Logs the state of each member. Errors: also unavailable, if the stop of one could not be proved.
    [[nodiscard]] static Result<EtcdMembers> find(const Options& options, Source& source);

    [[nodiscard]] std::size_t voters() const;
    [[nodiscard]] std::vector<EtcdUrl> urls() const;  // Returns the URLs at which members have answered.

    // Errors: also compare_failed, if this connection's member knows of a new member or peer URL.
    [[nodiscard]] Result<void> check_unchanged(Source& connection) const;
    // Replaces the idle connections that have ended, while the members still run. Errors: closed.
    [[nodiscard]] Result<void> renew_idle_connections();
    // Names the members that may still run, with the reasons; empty if all have stopped. etcd is fenced at
    // this revision. Errors: compare_failed (etcd takes writes, or has other members), closed.
    [[nodiscard]] Result<std::string> running(Revision revision);
    // Names a member whose idle connections were all reset, so that none can prove its stop; or is empty.
    [[nodiscard]] std::string without_proof() const;
    // Call it after all members have stopped. Errors: in_use, closed.
    [[nodiscard]] Result<void> check_not_restarted() const;

  private:
    struct Endpoint {
        EtcdUrl url;
        std::uint64_t member = 0;
        Duration timeout{};            // Scaled to the latency of the first answer.
        std::optional<Source> idle{};  // Empty once the connection has ended.
        bool has_closed_idle = false;
        std::optional<Source> polled{};
        bool has_reported_fence = false;

        void poll_idle();
    };
    struct Member {
        pb::Member listed;
        bool is_assumed_stopped = false;
        std::vector<Endpoint> endpoints{};
        std::vector<wire::TcpUrl> peer_ports{};  // Numeric, since a stop command may change the DNS.
    };

    explicit EtcdMembers(const Source& source) : source_(&source) {}
    [[nodiscard]] Result<Endpoint> connect(const EtcdUrl& url) const;
    [[nodiscard]] Result<void> find_endpoints(std::vector<EtcdUrl> urls);
    [[nodiscard]] static Result<void> find_peer_ports(Member& member);
    [[nodiscard]] Result<void> check_observable() const;
    [[nodiscard]] Result<void> renew_idle(Endpoint& endpoint) const;
    [[nodiscard]] Result<pb::StatusReply> poll_status(Endpoint& endpoint) const;
    [[nodiscard]] Result<bool> answers(Endpoint& endpoint, Revision revision) const;
    [[nodiscard]] Result<std::string> why_running(Member& member, Revision revision) const;

    const Source* source_;
    std::vector<Member> members_;
};

}  // namespace kvbus::migration
