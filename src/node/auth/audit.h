// What a node tells its audit log, and when. Owned by the loop thread.
//
// Each node tells each change of users, roles and keys as it applies it. All else is told by the node that
// the client asked. No record has a value, a password or a secret key.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>

#include "node/node.h"
#include "node/pending.h"
#include "node/replica.h"

namespace kvbus::node {

class Audit {
  public:
    Audit(const Config& config, const Replica& replica, wire::NodeStatus& counters)
        : config_(config), replica_(replica), counters_(counters) {}

    void set_time(Instant now) { now_ = now; }
    [[nodiscard]] std::string_view name_of(CredentialId by) const;  // empty when it is nobody's

    // Ten of these a second at most; the next record says how many were left out.
    void refused(const Asker& asker, Code code, std::string_view message);
    void refused_connection(std::string_view key, std::string_view host, bool is_of_node);

    void applied(const machine::ChangeAuth& command);
    void answered(const Asker& asker, const machine::Command& command, const machine::Outcome& outcome);
    void answered(const Asker& asker, const MemberChange& change,
                  Code result);  // it may go on after a timeout
    void answered(const Asker& asker, std::string_view action, std::string target = {});

    [[nodiscard]] bool tells_writes() const { return config_.audits_writes; }

  private:
    [[nodiscard]] std::string_view user_of(const Asker& asker) const {
        return asker.is_anonymous ? "" : name_of(asker.by);
    }
    void tell(const AuditRecord& record) const;
    void tell_refusal(AuditRecord record);

    const Config& config_;
    const Replica& replica_;
    wire::NodeStatus& counters_;
    Instant now_{};
    Instant second_begun_{};
    std::uint64_t refusals_in_second_ = 0;
    std::uint64_t left_out_ = 0;
};

}  // namespace kvbus::node
