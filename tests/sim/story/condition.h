// What a script waits for in a node, such as "$a role=leader term=$t". Pure functions.
#pragma once

#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include <kvbus/error.h>

#include "recording/recording.h"

namespace kvbus::sim {

struct Names {
    std::map<char, std::string> values;  // of $a to $z
    std::string nodes;                   // the letters of those that a condition began with

    // Errors: malformed, for a name without a value. "$$" is a dollar sign.
    [[nodiscard]] Result<std::string> fill(std::string_view text) const;
};

// `words` are a subject and its fields; `nodes` begin with node 1. A name without a value gets that of the
// first node that fits. As a subject, it never stands for the node of another subject's name.
// Returns the names then, or nothing while the condition does not hold. Errors: malformed.
[[nodiscard]] Result<std::optional<Names>> match(std::span<const std::string_view> words,
                                                 std::span<const recording::Node> nodes, const Names& names);

}  // namespace kvbus::sim
