// When each login token was last used. Replicated, so that a token in use stays valid at every node, through
// restarts and through a rotation of the cluster key (node/auth/logins.h). Owned by the machine.
//
// Only a digest of a token is kept, so a backup lets nobody log in.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "machine/machine.h"

namespace kvbus::machine {

struct TokenUse {
    UseToken token;
    ClusterTime time{};
};

class TokensInUse {
  public:
    // Beyond this count, the least recently used is evicted.
    static constexpr std::size_t count_max = 32'768;

    void record(const TokenUse& use);
    [[nodiscard]] const TokenUse* find(const TokenDigest& digest) const;
    [[nodiscard]] std::vector<TokenUse> all() const;
    [[nodiscard]] std::uint64_t hash() const { return hash_; }  // 0 without tokens

  private:
    void forget(TokenDigest digest);

    std::map<TokenDigest, TokenUse> by_digest_;
    std::set<std::pair<ClusterTime, TokenDigest>> by_time_;
    std::uint64_t hash_ = 0;
};

}  // namespace kvbus::machine
