// The part of Keys that reads ranges.
#include <algorithm>
#include <vector>

#include "base/hash.h"
#include "machine/keys.h"

namespace kvbus::machine {

Keys::Stretch Keys::find_range(KeySpan span) const {
    if (!span.is_open_ended() && span.range_end <= span.key) return {ordered_.end(), ordered_.end(), 0};
    const auto first = ordered_.locate(Bound{prefix_of(span.key), span.key});
    const auto last = span.is_open_ended()
                          ? OrderedIndex::Place{ordered_.end(), ordered_.live_count()}
                          : ordered_.locate(Bound{prefix_of(span.range_end), span.range_end});
    return {first.at, last.at, last.live_before - first.live_before};
}

RangeResult Keys::range(const RangeQuery& query, Revision now, const AnswerBounds& bounds) const {
    RangeResult result;
    if (query.revision > now) {
        result.code = Code::future_revision;
        return result;
    }
    if (query.revision && query.revision < compacted()) {
        result.code = Code::compacted;
        return result;
    }
    Arrangement records(query, bounds);
    if (query.range_end.empty()) {
        result.count = fetch_one(query, records);
    } else if (query.revision && query.revision < history_.newest()) {
        result.count = fetch_past(query, records);
    } else {
        result.count = fetch_live(query, records);
    }
    records.finish(result);
    return result;
}

std::uint64_t Keys::fetch_one(const RangeQuery& query, Arrangement& records) const {
    const Key* key = find(Probe{query.key, hash_bytes(query.key)});
    if (key == nullptr) return 0;
    const Value* value = query.revision ? history_.value_at(*key, query.revision) : key->newest;
    if (value == nullptr || value->is_tombstone()) return 0;
    records.add(record_of(*key, *value));
    return 1;
}

// --- the present ---

template <class Visit>
bool Keys::visit_live(const Stretch& stretch, Visit visit) const {
    return walk(stretch, Which::live, [&](const Key& key) {
        ++visited_;
        return visit(record_of(key, *key.newest));
    });
}

// A write only widens the bounds of its zone. They are measured anew when a read needs them tighter.
template <class Decides>
bool Keys::is_decided(const ZoneMap::Piece& piece, Decides decides) const {
    Zone& zone = *piece.zone;
    if (zone.live == 0 || decides(zone.bounds)) return true;
    if (zone.is_tight || !piece.is_whole) return false;
    zone.bounds = {};
    zone.is_tight = true;
    visited_ += zone.live;
    walk(find_range(piece.span), Which::live, [&](const Key& key) {
        zone.bounds.include(*key.newest);
        return true;
    });
    return decides(zone.bounds);
}

std::uint64_t Keys::fetch_live(const RangeQuery& query, Arrangement& records) const {
    const KeySpan span{query.key, query.range_end};
    const Stretch stretch = find_range(span);
    if (query.count_only) return stretch.live;
    const auto add = [&](const Record& record) { return records.add(record); };
    if (stretch.live <= zone_keys_max_ || !records.is_selective()) {
        visit_live(stretch, add);
        return stretch.live;
    }
    auto pieces = zones_.pieces_of(span);
    if (records.picks_best()) {  // the most promising zone first, so that its records rule out the others
        std::ranges::sort(
            pieces, [&](const Record& a, const Record& b) { return records.before(a, b); },
            [&](const ZoneMap::Piece& piece) { return records.best_of(piece.span.key, piece.zone->bounds); });
    }
    for (const ZoneMap::Piece& piece : pieces) {
        const auto rules_out = [&](const RecordBounds& bounds) {
            return records.rules_out(piece.span.key, bounds);
        };
        if (!is_decided(piece, rules_out) && !visit_live(find_range(piece.span), add)) break;
    }
    return stretch.live;
}

std::optional<bool> Keys::all_of(KeySpan span, const std::function<bool(const Record&)>& holds,
                                 const std::function<bool(const RecordBounds&)>& holds_within) const {
    const Stretch stretch = find_range(span);
    if (stretch.live == 0) return std::nullopt;
    if (stretch.live <= zone_keys_max_ || !holds_within) return visit_live(stretch, std::cref(holds));
    return std::ranges::all_of(zones_.pieces_of(span), [&](const ZoneMap::Piece& piece) {
        return is_decided(piece, std::cref(holds_within)) ||
               visit_live(find_range(piece.span), std::cref(holds));
    });
}

// --- the past ---

std::uint64_t Keys::fetch_past(const RangeQuery& query, Arrangement& records) const {
    const KeySpan span{query.key, query.range_end};
    std::uint64_t found = 0;
    bool is_wanted = true;
    // A small range is counted on the way.
    const bool saw_all = walk(find_range(span), Which::all, [&](const Key& key) {
        if (const Value* value = history_.value_at(key, query.revision)) {
            ++found;
            is_wanted = is_wanted && records.add(record_of(key, *value));
        }
        return is_wanted || found < zone_keys_max_;
    });
    visited_ += found;
    if (saw_all) return found;
    std::uint64_t count = 0;
    for (const ZoneMap::Piece& piece : zones_.pieces_of(span))
        count += count_past(piece, query.revision);
    return count;
}

std::uint64_t Keys::count_past(const ZoneMap::Piece& piece, Revision revision) const {
    Zone& zone = *piece.zone;
    if (zone.live_since <= revision) return piece.is_whole ? zone.live : find_range(piece.span).live;
    if (piece.is_whole && zone.counted_at == revision) return zone.count_then;
    std::uint32_t count = 0;
    walk(find_range(piece.span), Which::all, [&](const Key& key) {
        ++visited_;
        if (history_.value_at(key, revision) != nullptr) ++count;
        return true;
    });
    if (piece.is_whole) {
        zone.counted_at = revision;
        zone.count_then = count;
    }
    return count;
}

}  // namespace kvbus::machine
