// The keys that the caller may read, so that a user with some prefixes can browse from the top.
#pragma once

#include <string_view>
#include <vector>

#include "kvctl/command.h"
#include "kvctl/key_range.h"

namespace kvbus::kvctl {

class Scope {
  public:
    Scope();  // all keys
    explicit Scope(const AuthResult& auth);

    // Returns the readable ranges within a prefix, starting at `from`. They are sorted and disjoint.
    [[nodiscard]] std::vector<KeyRange> within(std::string_view prefix, std::string_view from = {}) const;

  private:
    std::vector<KeyRange> ranges_;
};

[[nodiscard]] Result<Scope> scope_of(const Globals& globals, Client& client);

}  // namespace kvbus::kvctl
