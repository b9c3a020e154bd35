// Random changes of few users, roles and keys, with permissions for the ranges that RandomCommands goes over.
// One thread.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include <kvbus/auth.h>

#include "base/random.h"
#include "oracle/random_commands.h"

namespace kvbus::oracle {

// Looks like a key of CURVE, and is none.
[[nodiscard]] std::string made_up_key(std::uint64_t number);

class RandomAuth {
  public:
    explicit RandomAuth(std::uint64_t seed, const Vocabulary& vocabulary = {})
        : random_(seed), prefix_(vocabulary.prefix), ranges_(seed + 1, vocabulary) {}

    static constexpr std::uint64_t root_key = 1;  // for made_up_key(); those of users follow
    static constexpr std::uint64_t user_keys = 5;

    // The first ones make users with roles, so that a short sequence has something to allow. Root keeps its
    // key.
    [[nodiscard]] AuthChange change();
    [[nodiscard]] bool has_begun() const { return drawn_ >= opening_changes; }
    [[nodiscard]] std::string user_key();

  private:
    static constexpr std::uint64_t names = 3;  // of users, and of roles
    static constexpr std::uint64_t opening_changes = 4 * names;

    [[nodiscard]] Permission permission();

    Random random_;
    std::string prefix_;
    RandomCommands ranges_;
    std::vector<AuthChange> granted_;
    std::uint64_t drawn_ = 0;
};

}  // namespace kvbus::oracle
