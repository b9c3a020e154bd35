// Logs how far a long step is, every two seconds. A short step logs nothing.
#pragma once

#include <cstdint>
#include <string_view>

#include "base/clock.h"

namespace kvbus::migration {

class Progress {
  public:
    explicit Progress(std::string_view what) : what_(what) {}  // `what` is a literal: "keys compared".
    void at(std::uint64_t count, std::uint64_t total);

  private:
    std::string_view what_;
    Instant logged_ = monotonic_now();
};

}  // namespace kvbus::migration
