// The words of a line in a plan or a story. Pure functions; the results are views into their arguments.
#pragma once

#include <algorithm>
#include <string_view>
#include <vector>

namespace kvbus::sim {

inline constexpr std::string_view blanks = " \t\r";

// The parts between any of the separators, without the empty ones.
[[nodiscard]] inline std::vector<std::string_view> split(std::string_view text,
                                                         std::string_view separators = blanks) {
    std::vector<std::string_view> parts;
    while (!text.empty()) {
        const std::string_view part = text.substr(0, text.find_first_of(separators));
        if (!part.empty()) parts.push_back(part);
        text.remove_prefix(std::min(part.size() + 1, text.size()));
    }
    return parts;
}

[[nodiscard]] inline std::string_view trimmed(std::string_view text) {
    text.remove_prefix(std::min(text.find_first_not_of(blanks), text.size()));
    return text.substr(0, text.find_last_not_of(blanks) + 1);
}

// What follows `word`, which is a view into `line`.
[[nodiscard]] inline std::string_view after(std::string_view word, std::string_view line) {
    return trimmed(line.substr(static_cast<std::size_t>(word.data() - line.data()) + word.size()));
}

}  // namespace kvbus::sim
