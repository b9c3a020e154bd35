// Normalizes a command line for a parser that would read `--flag= next` as `--flag next`. Pure.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include <kvbus/error.h>

namespace kvbus {

enum class FlagKind : std::uint8_t { unknown, toggle, takes_value };

// The argument is a flag without its value, such as "--name" or "-w".
using KindOfFlag = std::function<FlagKind(const std::string& flag)>;

// `--flag=` becomes a flag and an empty value, and `-f=value` a flag and that value. What stands behind `--`
// stays as it is. Errors, invalid_argument: a flag whose value is missing, since another flag follows;
// `--toggle=`.
[[nodiscard]] Result<std::vector<std::string>> separate_values(const std::vector<std::string>& words,
                                                               const KindOfFlag& kind_of);

}  // namespace kvbus
