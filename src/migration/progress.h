// Logs how far a long step is, every two seconds. A short step logs nothing.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/clock.h"
#include "base/log.h"

namespace kvbus::migration {

class Progress {
  public:
    explicit Progress(std::string_view what) : what_(what) {}  // `what` is a literal: "keys compared".
    void at(std::uint64_t count, std::uint64_t total) {
        const Instant now = monotonic_now();
        if (now - logged_ < std::chrono::seconds{2}) return;
        logged_ = now;
        log_info(std::to_string(count) + " of " + std::to_string(total) + " " + std::string(what_));
    }

  private:
    std::string_view what_;
    Instant logged_ = monotonic_now();
};

}  // namespace kvbus::migration
