// Checks the shape of JSON text before it is parsed. The library's parser with a callback would do that in
// one pass, but takes quadratic time for many nested objects. Pure.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace kvbus::kvctl {

// The shape of a JSON text up to its first syntax error. Comments are skipped.
struct JsonOutline {
    std::size_t depth = 0;                  // 1 for an object or array that contains neither
    std::optional<std::string> repeated{};  // a name that one object has twice
};

[[nodiscard]] JsonOutline outline_of(std::string_view json);

}  // namespace kvbus::kvctl
