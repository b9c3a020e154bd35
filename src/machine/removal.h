// A range tombstone: one mark for the removal of a large range, or of a lease's many keys. The records that
// it *covers* are removed for all readers, though the indexes and zones still count them as live. A *sweep*
// gives each of them its own tombstone later, in byte order. Owned by Keys.
//
// Invariant: all keys that the sweep has yet to visit are in `span`.
#pragma once

#include <cstdint>
#include <unordered_map>

#include "machine/chain.h"
#include "machine/key_span.h"
#include "machine/leases.h"
#include "machine/zone_map.h"

namespace kvbus::machine {

enum class Coverage : std::uint8_t { none, unknown, all };

struct Removal {
    Revision revision;
    OwnedSpan span;
    LeaseId lease{};      // Zero removes all keys of the span.
    Lease::Keys names{};  // Has the lease's keys that are not swept yet.
    std::uint64_t keys_left = 0;
    // Keys that were put again before the sweep reached them. They have their tombstones already.
    std::unordered_map<const Key*, Value*> early_tombstones{};

    // The key's newest value must not be a tombstone.
    [[nodiscard]] bool covers(const Key& key) const {
        if (key.newest->mod_revision >= revision) return false;
        return lease ? key.newest->lease == lease : span.view().contains(key.view());
    }

    [[nodiscard]] Coverage coverage(const ZoneMap::Piece& piece) const {
        const RecordBounds& bounds = piece.zone->bounds;
        if (lease && (lease.value < bounds.lease.min || lease.value > bounds.lease.max))
            return Coverage::none;
        if (!span.view().overlaps(piece.span)) return Coverage::none;
        const bool has_all = lease ? bounds.lease.min == bounds.lease.max : span.view().includes(piece.span);
        return has_all && bounds.mod_revision.max < revision.value ? Coverage::all : Coverage::unknown;
    }

    // Whether the sweep may still meet a key of the range.
    [[nodiscard]] bool touches(KeySpan range) const {
        if (!span.view().overlaps(range)) return false;
        if (!lease) return true;
        const auto name = names.lower_bound(range.key);
        return name != names.end() && range.contains(*name);
    }
};

}  // namespace kvbus::machine
