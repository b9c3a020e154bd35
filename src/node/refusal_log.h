// Logs at level debug why input from outside was refused. A sender can neither fill the log nor forge a line:
// one line a second passes, shortened, with all but printable ASCII escaped. Owned by the loop thread.
#pragma once

#include <string>
#include <string_view>
#include <utility>

#include "base/escaping.h"
#include "base/log.h"

namespace kvbus::node {

class RefusalLog {
  public:
    explicit RefusalLog(std::string prefix) : prefix_(std::move(prefix)) {}

    void add(Instant now, std::string_view reason) {
        const auto held_back = gate_.pass(now);
        if (!held_back) return;
        std::string line = prefix_ + ": " + ascii_escaped(reason.substr(0, reason_bytes_max), "\\");
        if (*held_back > 0) line += " (and " + std::to_string(*held_back) + " more since the last such line)";
        log_debug(line);
    }

  private:
    static constexpr std::size_t reason_bytes_max = 300;

    std::string prefix_;
    LogGate gate_{std::chrono::seconds{1}};
};

}  // namespace kvbus::node
