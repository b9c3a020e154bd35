// The part of Keys that reads ranges.
#include <limits>
#include <utility>

#include "base/hash.h"
#include "machine/keys.h"
#include "machine/range_scan.h"

namespace kvbus::machine {

Keys::Stretch Keys::find_range(KeySpan span) const {
    if (!span.is_open_ended() && span.range_end <= span.key) return {ordered_.end(), ordered_.end(), 0};
    const auto first = ordered_.locate(Bound{prefix_of(span.key), span.key});
    const auto last = span.is_open_ended()
                          ? OrderedIndex::Place{ordered_.end(), ordered_.live_count()}
                          : ordered_.locate(Bound{prefix_of(span.range_end), span.range_end});
    return {first.at, last.at, last.live_before - first.live_before};
}

Code Keys::check_revision(Revision asked, Revision now) const {
    if (asked > now) return Code::future_revision;
    return asked && asked < compacted() ? Code::compacted : Code::ok;
}

RangeResult Keys::range(const RangeQuery& query, Revision now, const AnswerBounds& bounds) const {
    if (!query.range_end.empty()) {
        RangeScan scan(*this, query, now, bounds);
        const bool is_complete = scan.advance(std::numeric_limits<std::uint64_t>::max());
        KV_CHECK(is_complete);
        return std::move(scan.result());
    }
    if (const Code code = check_revision(query.revision, now); code != Code::ok) return {.code = code};
    const Key* key = find(Probe{query.key, hash_bytes(query.key)});
    const Value* value = key == nullptr ? nullptr : value_at(*key, query.revision ? query.revision : latest);
    return value == nullptr ? RangeResult{} : arrange_one(query, bounds, record_of(*key, *value));
}

// Merges the keys, whose chains may lack the revision by now, with the copies of what they lack.
RangeResult Keys::held_range(const std::string& hold, const RangeQuery& query,
                             const AnswerBounds& bounds) const {
    const KeySpan span{query.key, query.range_end};
    const HeldRanges::Copies* copies = history_.holds().copies_for(hold, span, query.revision);
    if (copies == nullptr) return {.code = Code::compacted};
    Arrangement records(query, bounds);
    auto copy = copies->lower_bound(span.key);
    const auto add_copies_while = [&](const auto& is_due) {
        for (; copy != copies->end() && is_due(copy->first); ++copy)
            if (copy->second->is_current_at(query.revision) && !records.add(copy->second->record()))
                return false;
        return true;
    };
    const std::string end = span.is_point() ? std::string(span.key) + '\0' : std::string(span.range_end);
    const bool wants_more = walk(find_range({span.key, end}), Which::all, [&](const Key& key) {
        ++visited_;
        if (!add_copies_while([&](std::string_view name) { return name < key.view(); })) return false;
        const Value* value = value_at(key, query.revision);
        return value == nullptr || value->mod_revision > query.revision ||
               records.add(record_of(key, *value));
    });
    if (wants_more) add_copies_while([&](std::string_view name) { return span.contains(name); });
    RangeResult result;
    records.finish(result);
    return result;
}

const Value* Keys::value_at(const Key& key, Revision revision) const {
    if (key.newest->mod_revision > revision) return history_.value_at(key, revision);
    return key.is_live() && (removals_.empty() || !is_covered(key, revision)) ? key.newest : nullptr;
}

std::optional<bool> Keys::all_of(KeySpan span, const std::function<bool(const Record&)>& holds,
                                 const std::function<bool(const RecordBounds&)>& holds_within) const {
    const Stretch indexed = find_range(span);
    if (indexed.live == 0) return std::nullopt;
    const bool has_covered = touches_removal(span);
    if (!has_covered && (indexed.live <= zone_keys_max_ || !holds_within))
        return visit_live(indexed, std::cref(holds));
    bool has_any = !has_covered;
    const bool all_hold = zones_.visit_pieces(span, [&](const ZoneMap::Piece& piece) {
        if (coverage(piece, latest) == Coverage::all || piece.zone->live.keys == 0) return true;
        if (has_any && holds_within && is_decided(piece, std::cref(holds_within))) return true;
        return walk(find_range(piece.span), Which::live, [&](const Key& key) {
            ++visited_;
            if (!is_live(key)) return true;
            has_any = true;
            return holds(record_of(key, *key.newest));
        });
    });
    return has_any ? std::optional(all_hold) : std::nullopt;
}

void Keys::visit_usage(KeySpan span, const std::function<bool(const KeyUsage&)>& visit) const {
    walk(find_range(span), Which::all, [&](const Key& key) {
        const Value* live = is_live(key) ? key.newest : nullptr;
        KeyUsage usage{key.view(), live != nullptr ? key.size + live->size : 0U,
                       live != nullptr ? 0 : key.bytes_held()};
        for (const Value* value = key.newest; value != nullptr; value = value->older) {
            ++visited_;
            if (value->released == 0) usage.history_bytes += weights::change;
            if (value != live) usage.history_bytes += value->bytes_held();
        }
        return visit(usage);
    });
}

std::uint64_t Keys::count_at(const ZoneMap::Piece& piece, Revision revision, Coverage covered) const {
    Zone& zone = *piece.zone;
    if (zone.live_since <= revision && covered == Coverage::none)
        return piece.is_whole ? zone.live.keys : indexed_in(piece.span);
    if (piece.is_whole && zone.counted_at == revision) return zone.count_then;
    std::uint32_t count = 0;
    walk(find_range(piece.span), Which::all, [&](const Key& key) {
        ++visited_;
        if (value_at(key, revision) != nullptr) ++count;
        return true;
    });
    if (piece.is_whole && revision < history_.newest()) {  // A transaction may still add to the newest.
        zone.counted_at = revision;
        zone.count_then = count;
    }
    return count;
}

}  // namespace kvbus::machine
