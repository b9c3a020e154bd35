// A map from watched ranges to values, which finds the ranges that contain a key. Single keys and prefixes
// are hashed, which is faster than the interval tree that holds all other ranges. Not thread-safe.
//
// Always true: a value keeps its address until it is erased.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <unordered_map>

#include "base/hash.h"
#include "machine/key_span.h"
#include "node/reads/interval_tree.h"

namespace kvbus::node {

template <class Value>
class RangeIndex {
  public:
    // Adds the range if it is new.
    Value& operator[](machine::KeySpan range) {
        if (range.is_point()) return points_[std::string(range.key)];
        if (!range.is_prefix()) return intervals_[range];
        const auto [found, is_new] = prefixes_.try_emplace(std::string(range.key));
        if (is_new) ++prefix_lengths_[range.key.size()];
        return found->second;
    }

    // The range must be there.
    void erase(machine::KeySpan range) {
        if (range.is_point()) {
            points_.erase(points_.find(range.key));
        } else if (!range.is_prefix()) {
            intervals_.erase(range);
        } else {
            prefixes_.erase(prefixes_.find(range.key));
            const auto length = prefix_lengths_.find(range.key.size());
            if (--length->second == 0) prefix_lengths_.erase(length);
        }
    }

    // Calls `found` with the value of each range that contains the key. Returns the number of probes.
    std::size_t visit(std::string_view key, const auto& found) const {
        std::size_t probes = 0;
        const auto probe = [&](const ByKey& map, std::string_view wanted) {
            ++probes;
            if (const auto entry = map.find(wanted); entry != map.end()) found(entry->second);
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
        using is_transparent = void;
        std::size_t operator()(std::string_view key) const { return hash_bytes(key); }
    };
    using ByKey = std::unordered_map<std::string, Value, Hash, std::equal_to<>>;

    ByKey points_;
    ByKey prefixes_;
    std::map<std::size_t, std::size_t> prefix_lengths_;  // and how many prefixes have each
    IntervalTree<Value> intervals_;
};

}  // namespace kvbus::node
