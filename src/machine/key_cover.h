// A set of keys, as ranges that neither overlap nor touch. Pure.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "machine/key_span.h"

namespace kvbus::machine {

class KeyCover {
  public:
    KeyCover() = default;
    explicit KeyCover(const std::vector<KeySpan>& spans);

    // Whether the union of `covers` contains the whole span.
    [[nodiscard]] static bool cover(std::span<const KeyCover* const> covers, KeySpan span);

  private:
    struct Range {
        std::string begin;
        std::string end;  // Empty for an open end.
    };
    [[nodiscard]] const Range* range_with(std::string_view key) const;

    std::vector<Range> ranges_;  // ascending
};

}  // namespace kvbus::machine
