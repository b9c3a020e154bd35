// The lines of a small file of keys or settings, as people save it. Pure.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

#include "base/invalid_input.h"
#include "base/saved_text.h"

namespace kvbus::kvctl::offsite {

constexpr std::size_t saved_bytes_max = 1 << 20;

struct SavedLine {
    std::size_t number = 0;
    std::string text;  // Not empty, and without blanks at its ends.
    bool is_indented = false;
};

[[nodiscard]] inline std::string_view without_blanks(std::string_view text) {
    text.remove_prefix(std::min(text.find_first_not_of(" \t"), text.size()));
    return text.substr(0, text.find_last_not_of(" \t") + 1);
}

// A comment begins with # or ; at the start of a line, or after a blank. Errors: invalid_argument.
[[nodiscard]] inline Result<std::vector<SavedLine>> saved_lines(std::string_view saved) {
    if (saved.size() > saved_bytes_max) return invalid_input("it has more than 1 MiB");
    const Result<std::string> decoded = decode_saved_text(saved);
    if (!decoded) return decoded.error();
    std::vector<SavedLine> lines;
    std::size_t number = 1;
    for (std::string_view rest = *decoded; !rest.empty(); ++number) {
        std::string_view line = rest.substr(0, rest.find_first_of("\r\n"));
        rest.remove_prefix(line.size());
        if (!rest.empty()) rest.remove_prefix(rest.starts_with("\r\n") ? 2 : 1);
        for (std::size_t at = 0; at < line.size(); ++at) {
            const bool begins_word = at == 0 || line[at - 1] == ' ' || line[at - 1] == '\t';
            if (begins_word && (line[at] == '#' || line[at] == ';')) line = line.substr(0, at);
        }
        const std::string_view text = without_blanks(line);
        if (!text.empty()) lines.push_back({number, std::string(text), text.data() != line.data()});
    }
    return lines;
}

}  // namespace kvbus::kvctl::offsite
