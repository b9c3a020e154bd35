// Checks passwords, issues tokens, and answers queries about users and roles. Owned by the loop thread.
//
// A token consists of a credential, its issue time in cluster time, and a MAC of both (the *seal*). The
// credential identifies the password, so changing the password revokes the token. Members with key files
// share the MAC key. Under kvbus-etcd each process has its own key, and sends it to the other members.
//
// The use of a token is also recorded in the replicated state (machine/tokens/tokens_in_use.h). A recorded
// token is valid for token_life after its last use, whichever key sealed it.
#pragma once

#include <map>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "node/answers.h"
#include "node/auth/audit.h"
#include "node/auth/gate.h"
#include "node/auth/guess_limit.h"
#include "node/auth/token_horizon.h"

namespace kvbus::node {

class Logins {
  public:
    static constexpr Duration token_life = TokenLifetime::idle_max;

    Logins(const Config& config, const Replica& replica, const Gate& gate, Answers& answers, Audit& audit);

    // The client must have a key. Reads calls these once the state is recent enough.
    void answer(Instant now, const Requester& requester, const wire::LoginRequest& request);
    void answer(const Requester& requester, const wire::AuthRequest& request);

    // Errors: unauthenticated; unavailable when this node is behind the one that gave the token.
    [[nodiscard]] Result<CredentialId> bearer_of(std::string_view token);
    [[nodiscard]] Result<CredentialId> bearer_at_gateway(CredentialId gateway, const wire::Bearer& bearer);

    // Only kvbus-etcd exchanges MAC keys.
    [[nodiscard]] const std::string& sealing_key() const { return sealing_key_; }
    void accept_seals_of(NodeId member, const std::string& key);
    void forget_seals_except(std::span<const Member> members);

    [[nodiscard]] std::vector<machine::UseToken> take_uses(Instant now);
    [[nodiscard]] Instant deadline() const { return uses_.empty() ? never : at_once; }

  private:
    [[nodiscard]] machine::TokenDigest digest_of(std::string_view token) const;
    [[nodiscard]] Result<CredentialId> unseal(std::string_view token) const;
    [[nodiscard]] bool is_sealed(std::string_view claim, std::string_view seal) const;
    void note_use(const machine::UseToken& token);

    [[nodiscard]] Result<CredentialId> check_proof(Instant now, const Requester& requester,
                                                   const wire::LoginRequest& request);
    [[nodiscard]] Result<CredentialId> check_gateway(CredentialId by, const std::string& name) const;
    [[nodiscard]] wire::LoginReply recipe_for(const Requester& requester, const std::string& name) const;
    [[nodiscard]] std::string seal_of(std::string_view purpose, std::string_view text) const;

    const Config& config_;
    const Replica& replica_;
    const Gate& gate_;
    Answers& answers_;
    Audit& audit_;
    std::string sealing_key_;
    std::map<NodeId, std::string> members_sealing_keys_;
    GuessLimit guesses_;
    TokenHorizon horizon_{config_.token_lifetime};
    std::vector<machine::UseToken> uses_;
    std::set<machine::TokenDigest> proposed_;  // Tokens whose proposed use may not be applied yet.
    Instant proposed_until_{};
};

}  // namespace kvbus::node
