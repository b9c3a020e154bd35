// How long the token of a password is valid. Pure.
#pragma once

#include <algorithm>
#include <chrono>

#include "base/time.h"

namespace kvbus::node {

struct TokenLifetime {
    static constexpr Duration idle_max = std::chrono::hours{12};

    Duration idle = idle_max;          // Counts from the last use.
    Duration total = Duration::max();  // Counts from the login.
    bool allows_passwords = true;      // Otherwise no such token is issued or accepted.

    [[nodiscard]] bool is_limited() const { return std::min(idle, total) < idle_max; }

    // Tokens age by cluster time, so an idle leader must commit that time this often.
    [[nodiscard]] Duration resolution() const {
        return std::max<Duration>(std::min(idle, total) / 8, std::chrono::milliseconds{125});
    }

    // Cluster time lags, so a limited token ends up to a quarter early rather than late.
    [[nodiscard]] bool has_ended(Duration since_login, Duration since_use) const {
        const Duration lag = is_limited() ? resolution() : Duration{};
        return since_login + lag > total || since_use + lag > idle;
    }
};

}  // namespace kvbus::node
