// Writes the audit log. Every member records each change of users, roles and keys that it applies. Other
// requests are recorded by the member that received them. No record contains a value, a password or a secret
// key. Owned by the loop thread.
#pragma once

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
    [[nodiscard]] std::string_view name_of(CredentialId by) const;  // Empty for an unknown credential.

    // Refusals are rate-limited. The next record has the number of suppressed ones.
    void refused(const Requester& requester, Code code, std::string_view message);
    void refused_connection(std::string_view key, std::string_view host, bool is_of_node);

    void applied(const machine::ChangeAuth& command);
    void answered(const Requester& requester, const machine::Command& command,
                  const machine::Outcome& outcome);
    void answered(const Requester& requester, const MemberChange& change, Code result);
    void answered(const Requester& requester, std::string_view action, std::string target = {});

    [[nodiscard]] bool logs(const Requester& writer) const {
        return config_.audits_writes || (writer.type == wire::RequestType::erase && config_.has_users());
    }

  private:
    [[nodiscard]] std::string_view user_of(const Requester& requester) const {
        return requester.is_anonymous ? "" : name_of(requester.by);
    }
    [[nodiscard]] AuditRecord record_of(const Requester& requester, std::string_view action,
                                        std::string target, Code result) const;
    void emit(const AuditRecord& record) const;
    void emit_refusal(AuditRecord record);

    const Config& config_;
    const Replica& replica_;
    wire::NodeStatus& counters_;
    Instant now_{};
    Instant second_begun_{};
    std::uint64_t refusals_in_second_ = 0;
    std::uint64_t suppressed_ = 0;
};

}  // namespace kvbus::node
