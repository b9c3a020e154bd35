// A map from watched ranges to values, which finds the ranges that contain a key. Single keys and prefixes
// are hashed, which is faster than the interval tree that holds all other ranges. Not thread-safe.
//
// Invariant: a value keeps its address until it is erased.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include <tsl/robin_map.h>

#include "base/hash.h"
#include "machine/key_span.h"
#include "node/reads/interval_tree.h"

namespace kvbus::node {

template <class Value>
class RangeIndex {
  public:
    // Adds the range if it is new.
    Value& operator[](machine::KeySpan range) {
        if (range.is_point()) return find_or_add(points_, range.key);
        if (!range.is_prefix()) return intervals_[range];
        if (!prefixes_.contains(range.key)) ++prefix_lengths_[range.key.size()];
        return find_or_add(prefixes_, range.key);
    }

    // The range must be in the index.
    void erase(machine::KeySpan range) {
        if (range.is_point()) {
            points_.erase(range.key);
        } else if (!range.is_prefix()) {
            intervals_.erase(range);
        } else {
            prefixes_.erase(range.key);
            const auto length = prefix_lengths_.find(range.key.size());
            if (--length->second == 0) prefix_lengths_.erase(length);
        }
    }

    // `is_one_of_them` must be true for the values of `ranges`, and for no other value.
    void erase(std::span<const machine::KeySpan> ranges, const auto& is_one_of_them) {
        constexpr std::size_t visits_per_erase = 16;  // One erase takes as long as this many visits.
        const bool in_one_pass = ranges.size() * visits_per_erase > intervals_.size();
        if (in_one_pass) intervals_.erase_if(is_one_of_them);
        for (const machine::KeySpan range : ranges)
            if (!in_one_pass || range.is_point() || range.is_prefix()) erase(range);
    }

    // Calls `found` with the value of each range that contains the key. Returns the number of probes.
    std::size_t visit(std::string_view key, const auto& found) const {
        std::size_t probes = 0;
        const auto probe = [&](const ByKey& map, std::string_view wanted) {
            ++probes;
            if (const auto entry = map.find(wanted); entry != map.end()) found(entry->second->value);
        };
        if (!points_.empty()) probe(points_, key);
        for (const auto& [length, prefixes] : prefix_lengths_) {
            if (length > key.size()) break;
            probe(prefixes_, key.substr(0, length));
        }
        return probes + intervals_.visit(key, found);
    }

  private:
    struct Hash {
        std::size_t operator()(std::string_view key) const { return hash_bytes(key); }
    };
    struct Entry {
        std::string key;
        Value value{};
    };
    // Most changed keys have no watch. The table stores hashes, so that a miss reads no entry.
    using Slot = std::pair<std::string_view, std::unique_ptr<Entry>>;  // The view points into the entry.
    using ByKey = tsl::robin_map<std::string_view, std::unique_ptr<Entry>, Hash, std::equal_to<>,
                                 std::allocator<Slot>, /*StoreHash=*/true>;

    static Value& find_or_add(ByKey& map, std::string_view key) {
        if (const auto known = map.find(key); known != map.end()) return known->second->value;
        auto entry = std::make_unique<Entry>(Entry{std::string(key)});
        const std::string_view kept = entry->key;
        return map.emplace(kept, std::move(entry)).first->second->value;
    }

    ByKey points_;
    ByKey prefixes_;
    std::map<std::size_t, std::size_t> prefix_lengths_;  // Counts the prefixes of each length.
    IntervalTree<Value> intervals_;
};

}  // namespace kvbus::node
