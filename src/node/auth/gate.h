// Which keys a node lets in, and whose they are. Owned by the loop thread.
//
// Users are those of the replicated state. So are nodes, but a node must hear the others before it has that
// state. So it also knows
//   - the nodes of its key file, until its state is as new as that file;
//   - the nodes that a known node vouches for, while the state of that one is newer than its own.
//
// A state *has taken up* a key file when it knows the file's cluster key. A leader sees to that: at the first
// start, and when a cluster without keys gets some. Other keys it replaces only on the operator's word, since
// an old file would bring back keys that were removed.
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

    [[nodiscard]] bool has_taken_up_keys() const;
    [[nodiscard]] CredentialId client_with(std::string_view key) const;  // none: it is not let in
    [[nodiscard]] bool is_gateway(std::string_view key) const;  // or root, who may do what a gateway does
    [[nodiscard]] std::string_view node_with(std::string_view key) const;  // its name; empty: not let in

    // Each user has sessions of its own, so that a kept outcome reaches nobody else.
    [[nodiscard]] ClientId session_of(CredentialId by, ClientId chosen);

    void add_to(wire::Greeting& greeting) const;
    void on_greeting(std::string_view key, const wire::Greeting& greeting);

    // What a leader that has applied all earlier entries is to propose now.
    [[nodiscard]] std::optional<AuthChange> take_change(Instant now, const Members& members);
    [[nodiscard]] Instant deadline(const Members& members) const;
    [[nodiscard]] std::string_view foreign_keys() const { return foreign_keys_; }  // see Node::foreign_keys()

  private:
    struct Vouched {
        std::uint64_t auth_revision = 0;
        std::vector<NamedKey> nodes;
    };

    [[nodiscard]] const machine::Auth& auth() const { return replica_.machine.auth(); }
    [[nodiscard]] std::string_view known_node_with(std::string_view key) const;  // without anybody's word
    [[nodiscard]] std::optional<AuthChange> change_due(const Members& members) const;
    [[nodiscard]] std::optional<AuthChange> match_due(const Members& members) const;

    const Config& config_;
    const Replica& replica_;
    std::map<std::string, Vouched, std::less<>> vouched_;  // by the key of the node that greeted
    std::set<std::string, std::less<>> used_;              // keys with which nodes have greeted
    Instant next_change_{};
    std::string foreign_keys_;
    struct {
        CredentialId user;
        ClientId chosen, own;
    } latest_session_;
};

}  // namespace kvbus::node
