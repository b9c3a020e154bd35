// Rate-limits wrong passwords for each sender and user name. Owned by the loop thread.
//
// Repeating a password does not count, so a program with an outdated password locks nobody out.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <vector>

#include "base/time.h"

namespace kvbus::node {

// Senders and passwords are keyed hashes, so nobody can aim at the counter of another sender.
class GuessLimit {
  public:
    static constexpr std::size_t free_guesses = 5;
    static constexpr Duration interval = std::chrono::seconds{1};  // Applies after the free guesses.

    [[nodiscard]] bool allows(Instant now, std::uint64_t sender, std::uint64_t password) {
        const Guesses& guesses = of(sender);
        return now >= guesses.next || guesses.has(password);
    }

    void note_wrong(Instant now, std::uint64_t sender, std::uint64_t password) {
        Guesses& guesses = of(sender);
        if (guesses.has(password)) return;
        guesses.latest[guesses.count++ % free_guesses] = password;
        if (guesses.count >= free_guesses) guesses.next = now + interval;
    }

    void note_right(std::uint64_t sender) { of(sender) = {}; }

  private:
    struct Guesses {
        std::array<std::uint64_t, free_guesses> latest{};
        std::size_t count = 0;
        Instant next{};
        [[nodiscard]] bool has(std::uint64_t password) const {
            return std::ranges::count(latest, password) > 0;
        }
    };

    Guesses& of(std::uint64_t sender) {
        constexpr std::size_t counters = 16'384;
        by_sender_.resize(counters);
        return by_sender_[sender % counters];
    }

    std::vector<Guesses> by_sender_;
};

}  // namespace kvbus::node
