#include "base/nearest_name.h"

#include <algorithm>
#include <cctype>
#include <cstddef>
#include <numeric>
#include <utility>
#include <vector>

namespace kvbus {
namespace {

constexpr std::size_t prefix_min = 3;  // the shortest prefix that selects a name, as in KVD_LOG
constexpr std::size_t letters_per_typo = 4;

std::string letters_of(std::string_view name) {
    std::string letters;
    for (const char c : name) {
        if (c != '-' && c != '_') letters += static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
    }
    return letters;
}

// Counts insertions, deletions, substitutions, and transpositions of adjacent letters.
std::size_t edit_distance(std::string_view one, std::string_view other) {
    std::vector<std::size_t> before_last, last(other.size() + 1);
    std::iota(last.begin(), last.end(), 0);
    for (std::size_t i = 1; i <= one.size(); ++i) {
        std::vector<std::size_t> row(other.size() + 1, i);
        for (std::size_t j = 1; j <= other.size(); ++j) {
            const std::size_t changed = last[j - 1] + (one[i - 1] == other[j - 1] ? 0 : 1);
            row[j] = std::min({changed, last[j] + 1, row[j - 1] + 1});
            const bool swapped = i > 1 && j > 1 && one[i - 1] == other[j - 2] && one[i - 2] == other[j - 1];
            if (swapped) row[j] = std::min(row[j], before_last[j - 2] + 1);
        }
        before_last = std::exchange(last, std::move(row));
    }
    return last.back();
}

}  // namespace

std::optional<std::string_view> nearest_name(std::string_view written,
                                             std::span<const std::string_view> names, std::size_t typos_min) {
    const std::string letters = letters_of(written);
    std::optional<std::string_view> nearest;
    std::size_t fewest = std::max(letters.size() / letters_per_typo, typos_min) + 1;
    for (const std::string_view name : names) {
        const std::size_t typos = edit_distance(letters, letters_of(name));
        if (typos >= fewest) continue;
        fewest = typos;
        nearest = name;
    }
    if (nearest || letters.size() < prefix_min) return nearest;
    const auto begins = std::ranges::find_if(
        names, [&](std::string_view name) { return letters_of(name).starts_with(letters); });
    if (begins == names.end()) return std::nullopt;
    return *begins;
}

std::string suggestion(std::string_view written, std::span<const std::string_view> names) {
    const auto nearest = nearest_name(written, names);
    return nearest ? "; did you mean '" + std::string(*nearest) + "'?" : "";
}

}  // namespace kvbus
