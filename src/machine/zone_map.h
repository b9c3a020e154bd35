// A zone map: neighbouring keys form zones, and each zone has bounds on its records' revisions, versions and
// leases. A read or comparison over a large range skips the zones that the bounds decide.
//
// The bounds are not in the ordered index, which an overwrite never visits. Instead each key stores its
// zone's number. No result depends on the zones' borders, so members may choose different ones.
//
// Invariant: the zones cover all names without a gap; each key has the number of the zone that covers it;
// each live record is within the bounds of its zone.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <absl/container/btree_map.h>

#include "machine/chain.h"
#include "machine/key_span.h"
#include "machine/record_bounds.h"
#include "machine/tally.h"

namespace kvbus::machine {

struct Zone {
    RecordBounds bounds;
    bool is_tight = true;    // No record was replaced or removed since the bounds were measured.
    std::uint32_t keys = 0;  // Includes deleted keys.
    Tally live;              // Includes the records that an unswept removal covers.
    Revision live_since;     // No key was created or removed after it.
    // Caches the count at one historical revision, which every page of a scan asks for.
    Revision counted_at;
    std::uint32_t count_then = 0;

    // Accounts for a key's new value. `replaced` is its previous live value, or null.
    void note(const Key& key, const Value& value, const Value* replaced) {
        if (replaced != nullptr) {
            is_tight = false;
            live -= Tally::of(key, *replaced);
        }
        live_since = std::max(live_since, value.is_tombstone() ? value.mod_revision : value.create_revision);
        if (value.is_tombstone()) return;
        live += Tally::of(key, value);
        bounds.include(value);
    }
};

class ZoneMap {
  public:
    // The part of a range that lies in one zone. Valid until zones or keys are added or removed.
    struct Piece {
        KeySpan span;
        Zone* zone;
        bool is_whole;
    };

    ZoneMap() { by_first_name_.emplace("", add_zone()); }

    [[nodiscard]] Zone& zone_of(const Key& key) { return zones_[key.zone]; }
    [[nodiscard]] KeySpan span_of(const Key& key) const { return span_of(covering(key.view())); }
    // Visits a non-empty range in key order. Stops and returns false when `visit` does.
    bool visit_pieces(KeySpan range, const std::function<bool(const Piece&)>& visit);

    void add(Key& key);           // The key has no value yet.
    void remove(const Key& key);  // The key is not live. A zone is dropped with its last key.

    // refill() rebuilds the zone that covers `keys`. split_off() moves them into a new zone, which extends
    // from their first key to the end of the old zone.
    void refill(std::span<Key* const> keys);
    void split_off(std::span<Key* const> keys);

  private:
    // A read walks thousands of zones. In a binary tree each step would wait for memory.
    using ByName = absl::btree_map<std::string, std::uint32_t, std::less<>>;

    [[nodiscard]] ByName::const_iterator covering(std::string_view name) const;
    [[nodiscard]] KeySpan span_of(ByName::const_iterator zone) const;
    std::uint32_t add_zone();

    ByName by_first_name_;
    std::vector<Zone> zones_;
    std::vector<std::uint32_t> unused_;
};

}  // namespace kvbus::machine
