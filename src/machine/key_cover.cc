#include "machine/key_cover.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace kvbus::machine {
namespace {

// Keys usually differ from a permission's bounds within a few bytes, where this loop beats memcmp().
bool is_before(std::string_view one, std::string_view other) {
    return std::ranges::lexicographical_compare(
        one, other, [](unsigned char left, unsigned char right) { return left < right; });
}

}  // namespace

KeyCover::KeyCover(const std::vector<KeySpan>& spans) {
    std::vector<Range> given;
    for (const KeySpan span : spans) {
        Range& range = given.emplace_back(Range{std::string(span.key), std::string(span.range_end)});
        if (span.is_point()) range.end = range.begin + '\0';
        if (span.is_open_ended()) range.end.clear();
    }
    std::ranges::sort(given, {}, &Range::begin);
    for (Range& range : given) {
        if (!ranges_.empty() && ranges_.back().end.empty()) return;
        if (ranges_.empty() || ranges_.back().end < range.begin) {
            ranges_.push_back(std::move(range));
        } else if (range.end.empty() || range.end > ranges_.back().end) {
            ranges_.back().end = std::move(range.end);
        }
    }
}

const KeyCover::Range* KeyCover::range_with(std::string_view key) const {
    const auto later = std::upper_bound(
        ranges_.begin(), ranges_.end(), key,
        [](std::string_view wanted, const Range& range) { return is_before(wanted, range.begin); });
    if (later == ranges_.begin()) return nullptr;
    const Range& range = *std::prev(later);
    return range.end.empty() || is_before(key, range.end) ? &range : nullptr;
}

// Follows a chain of ranges, each of which contains the end of the previous one.
bool KeyCover::cover(std::span<const KeyCover* const> covers, KeySpan span) {
    for (std::string_view from = span.key;;) {
        const Range* range = nullptr;
        for (auto each = covers.begin(); each != covers.end() && range == nullptr; ++each)
            range = (*each)->range_with(from);
        if (range == nullptr) return false;
        if (span.is_point() || range->end.empty() || !span.contains(range->end)) return true;
        from = range->end;
    }
}

}  // namespace kvbus::machine
