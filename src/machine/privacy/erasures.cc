#include "machine/privacy/erasures.h"

#include <algorithm>
#include <functional>
#include <iterator>
#include <utility>

namespace kvbus::machine {

bool Erasures::add(std::span<const ErasedKeys> erased, Revision through) {
    Erasures next{count + 1, list};
    for (const ErasedKeys& keys : erased) {
        const auto repeats = [&](const Erasure& each) {
            return each.through == through && each.keys.includes(keys);
        };
        if (std::ranges::any_of(next.list, repeats)) continue;
        std::erase_if(next.list, [&](const Erasure& each) { return keys.includes(each.keys); });
        next.list.insert(std::ranges::lower_bound(next.list, keys, {}, &Erasure::keys), {keys, through});
    }
    if (!next.is_valid()) return false;
    *this = std::move(next);
    return true;
}

// Each entry that contains the key is a prefix of it, so the search goes from long prefixes to short ones.
Revision Erasures::through_of(std::string_view key) const {
    const auto key_of = [](const Erasure& erasure) { return std::string_view(erasure.keys.key); };
    Revision through;
    for (std::string_view prefix = key;;) {
        const auto after = std::ranges::upper_bound(list, prefix, {}, key_of);
        if (after == list.begin()) return through;
        const std::string_view nearest = key_of(*std::prev(after));
        // Clang 14, which builds the fuzzers, cannot compile the subrange that equal_range() returns.
        const auto first = std::ranges::lower_bound(list.begin(), after, nearest, {}, key_of);
        for (const Erasure& erasure : std::span(first, after))
            if (erasure.keys.contains(key)) through = std::max(through, erasure.through);
        if (nearest.empty()) return through;
        const auto common =
            static_cast<std::size_t>(std::ranges::mismatch(prefix, nearest).in1 - prefix.begin());
        prefix = prefix.substr(0, std::min(common, nearest.size() - 1));
    }
}

Revision Erasures::newest() const {
    return list.empty() ? Revision{} : std::ranges::max_element(list, {}, &Erasure::through)->through;
}

bool Erasures::is_valid() const {
    std::size_t key_bytes = 0;
    for (const Erasure& erasure : list)
        key_bytes += erasure.keys.key.size();
    return list.size() <= entries_max && key_bytes <= key_bytes_max &&
           std::ranges::adjacent_find(list, std::greater_equal{}, &Erasure::keys) == list.end();
}

}  // namespace kvbus::machine
