// Passwords and tokens, and what a client is told of users and roles. Owned by the loop thread.
//
// A token is a credential, the cluster time of its issue, and a keyed hash of both. Every node can check it,
// and none stores it. It names the password rather than the user, so it ends with the password.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "node/answers.h"
#include "node/auth/audit.h"

namespace kvbus::node {

class Logins {
  public:
    static constexpr Duration token_life = std::chrono::hours{12};

    Logins(const Config& config, const Replica& replica, Answers& answers, Audit& audit);

    // Of a client with a key, once the state is as recent as a linearizable read needs it.
    void answer(Instant now, const Asker& asker, const wire::LoginRequest& request);
    void answer(const Asker& asker, const wire::AuthRequest& request);

    // Errors: unauthenticated; unavailable when this node is behind the one that gave the token.
    [[nodiscard]] Result<CredentialId> bearer_of(std::string_view token) const;

  private:
    struct Guesses {
        std::uint32_t wrong = 0;
        Instant next{};
    };

    [[nodiscard]] Result<CredentialId> check_proof(Instant now, const wire::LoginRequest& request);
    [[nodiscard]] Result<CredentialId> check_gateway(CredentialId by, const std::string& name) const;
    [[nodiscard]] PasswordHash recipe_for(const std::string& name) const;
    [[nodiscard]] std::string seal_of(std::string_view purpose, std::string_view text) const;

    const Config& config_;
    const Replica& replica_;
    Answers& answers_;
    Audit& audit_;
    std::string sealing_key_;
    // By a keyed hash of the name, so that names which do not exist are treated alike, in bounded memory.
    std::vector<Guesses> guesses_;
};

}  // namespace kvbus::node
