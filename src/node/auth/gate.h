// Authenticates the public keys of clients and members. Owned by the loop thread.
//
// Keys come from the replicated state. A member must reach its peers before it has that state, so it also
// admits the members in its key file, and those that a known member vouches for, while that source is newer.
//
// The state has *adopted* a key file when it contains the file's cluster key. The leader proposes that at the
// first start, and when a cluster without keys gets some. It replaces existing keys only on the operator's
// request, because an old file would bring back revoked keys.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "machine/auth.h"
#include "node/membership/members.h"
#include "node/node.h"
#include "node/replica.h"
#include "wire/peer_frames.h"

namespace kvbus::node {

class Gate {
  public:
    Gate(const Config& config, const Replica& replica) : config_(config), replica_(replica) {}

    [[nodiscard]] bool has_adopted_keys() const;
    [[nodiscard]] CredentialId client_with(std::string_view key) const;    // Zero for an unknown key.
    [[nodiscard]] bool is_gateway(std::string_view key) const;             // Also true for root.
    [[nodiscard]] std::string_view node_with(std::string_view key) const;  // Returns the name, or "".

    // Derives a session id for each user, so that a saved reply reaches no other user.
    [[nodiscard]] ClientId session_of(CredentialId by, ClientId chosen);

    [[nodiscard]] wire::WitnessKeys node_keys() const;  // Empty until the state has adopted keys.
    void adopt(wire::WitnessKeys keys);                 // A witness has no state.
    [[nodiscard]] const std::vector<std::string>& cluster_keys() const {
        return witness_keys_ ? witness_keys_->cluster_keys : auth().state().cluster_keys;
    }

    void add_to(wire::Greeting& greeting) const;
    void on_greeting(std::string_view key, const wire::Greeting& greeting);

    // Returns the change to propose now. The leader must have applied all earlier entries.
    [[nodiscard]] std::optional<AuthChange> take_change(Instant now, const Members& members);
    [[nodiscard]] Instant deadline(const Members& members) const;
    [[nodiscard]] std::string_view foreign_keys() const { return foreign_keys_; }  // see Node::foreign_keys()

  private:
    struct Vouched {
        std::uint64_t auth_revision = 0;
        std::vector<NamedKey> nodes;
    };

    [[nodiscard]] const machine::Auth& auth() const { return replica_.machine.auth(); }
    [[nodiscard]] std::uint64_t auth_revision() const {
        return witness_keys_ ? witness_keys_->auth_revision : auth().state().revision;
    }
    [[nodiscard]] std::string_view known_node_with(std::string_view key) const;  // Ignores vouched_.
    [[nodiscard]] std::optional<AuthChange> change_due(const Members& members) const;
    [[nodiscard]] std::optional<AuthChange> match_due(const Members& members) const;

    const Config& config_;
    const Replica& replica_;
    std::map<std::string, Vouched, std::less<>> vouched_;  // Indexed by the key of the vouching member.
    std::set<std::string, std::less<>> used_;              // Members have sent greetings with these keys.
    std::optional<wire::WitnessKeys> witness_keys_;
    Instant next_change_{};
    std::string foreign_keys_;
    struct {
        CredentialId user;
        ClientId chosen, own;
    } latest_session_;
};

}  // namespace kvbus::node
