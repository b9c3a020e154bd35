// A zone map: the keys are cut into zones of neighbours, and each zone has bounds for the numbers of its
// records. A read or a comparison over a large range passes over the zones whose bounds decide it.
//
// The bounds are not in the ordered index, because a put of a key that exists never visits that index. It
// finds its zone by a number in the key. No answer depends on where zones are cut, so nodes may differ in
// that.
//
// Always true: the zones cover all names without a gap; each key has the number of the zone that covers it;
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
    bool is_tight = true;    // no record was replaced or removed since the bounds were measured
    std::uint32_t keys = 0;  // live or not
    Tally live;              // with the records that a removal covers
    Revision live_since;     // no key was created or removed after it
    // The pages of a scan all ask for the count at one revision of the past, which never changes.
    Revision counted_at;
    std::uint32_t count_then = 0;

    // Takes in the newest value of one of its keys, in place of a live one or of none.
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
    // In order, until `visit` returns false; then so does this. The range is not empty.
    bool visit_pieces(KeySpan range, const std::function<bool(const Piece&)>& visit);

    void add(Key& key);           // before its first value
    void remove(const Key& key);  // one that is not live; a zone goes with its last key

    // Makes `keys` the content of the zone that covers them, or of a new zone that begins at the first of
    // them and takes the rest of that one.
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
