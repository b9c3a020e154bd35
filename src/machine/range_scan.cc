#include "machine/range_scan.h"

#include <algorithm>
#include <utility>

#include "machine/keys.h"

namespace kvbus::machine {

RangeScan::RangeScan(const Keys& keys, const RangeQuery& query, Revision now, const AnswerBounds& bounds)
    : keys_(keys),
      revision_(query.revision ? query.revision : now),
      bounds_(bounds),
      records_(query, bounds_),
      result_{.code = keys.check_revision(query.revision, now)},
      wants_records_(!query.count_only),
      is_counted_(!bounds.page.is_counted) {
    const KeySpan span{query.key, query.range_end};
    is_complete_ = result_.code != Code::ok || span.is_empty();
    if (is_complete_) return;
    may_reorder_ = wants_records_ && records_.picks_best();
    if (revision_ >= keys.history_.newest() && !keys.touches_removal(span)) {
        const Keys::Stretch indexed = keys.find_range(span);
        result_.count = indexed.live;
        is_counted_ = true;
        wants_records_ = wants_records_ && records_.expect(indexed.live);
        if (!wants_records_) return;
        if (std::min(indexed.live, records_.wanted_max()) <= keys.zone_keys_max_) {  // Zones would not help.
            keys.visit_live(indexed, [this](const Record& record) { return records_.add(record); });
            return;
        }
    }
    unread_.push_back(OwnedSpan::of(span));
}

bool RangeScan::advance(std::uint64_t keys_max) {
    if (is_complete_) return true;
    KV_CHECK(revision_ >= keys_.compacted(), "the records of this scan may be gone");
    budget_ = keys_max;
    while (!unread_.empty() && needs_more()) {
        if (budget_ == 0) return false;
        OwnedSpan span = std::move(unread_.back());
        unread_.pop_back();
        if (std::exchange(may_reorder_, false)) {
            read_best_first(span);
        } else {
            read_in_order(std::move(span));
        }
    }
    is_complete_ = records_.sort_some(keys_max);
    if (is_complete_) records_.finish(result_);
    return is_complete_;
}

// Zones may split or merge between parts, so the scan remembers keys instead of zones.
void RangeScan::read_in_order(OwnedSpan span) {
    keys_.zones_.visit_pieces(span.view(), [&](const ZoneMap::Piece& piece) {
        if (budget_ > 0) {
            read(piece);
            return needs_more();
        }
        unread_.push_back({std::string(piece.span.key), std::move(span.range_end)});
        return false;
    });
}

// The most promising zone comes first, so that its records rule out the others. Mostly it rules out all.
void RangeScan::read_best_first(const OwnedSpan& span) {
    std::vector<ZoneMap::Piece> pieces;
    keys_.zones_.visit_pieces(span.view(), [&](const ZoneMap::Piece& piece) {
        pieces.push_back(piece);
        return true;
    });
    const auto is_worse = [this](const ZoneMap::Piece& a, const ZoneMap::Piece& b) {
        return records_.before(records_.best_of(b.span.key, b.zone->bounds),
                               records_.best_of(a.span.key, a.zone->bounds));
    };
    std::iter_swap(std::ranges::max_element(pieces, is_worse), pieces.end() - 1);
    read(pieces.back());
    pieces.pop_back();
    std::erase_if(pieces, [this](const ZoneMap::Piece& piece) {
        return is_counted_ && is_unchanged(*piece.zone) &&
               records_.rules_out(piece.span.key, piece.zone->bounds);
    });
    std::ranges::sort(pieces, is_worse);
    for (; !pieces.empty() && budget_ > 0; pieces.pop_back())
        read(pieces.back());
    for (const ZoneMap::Piece& piece : pieces)
        unread_.push_back(OwnedSpan::of(piece.span));
}

bool RangeScan::is_unchanged(const Zone& zone) const {
    return zone.live_since <= revision_ && zone.bounds.mod_revision.max <= revision_.value;
}

void RangeScan::read(const ZoneMap::Piece& piece) {
    const std::uint64_t visited_before = keys_.visited_;
    const bool is_current = is_unchanged(*piece.zone);
    const Coverage covered = keys_.coverage(piece, revision_);
    const auto rules_out = [&](const RecordBounds& bounds) {
        return records_.rules_out(piece.span.key, bounds);
    };
    if (!is_current || (covered != Coverage::all && piece.zone->live.keys > 0)) {
        if (wants_records_ &&
            !(is_current && records_.is_selective() && keys_.is_decided(piece, rules_out))) {
            add_records(piece, is_current && covered == Coverage::none);
        } else if (!is_counted_) {
            result_.count += keys_.count_at(piece, revision_, covered);
        }
    }
    budget_ -= std::min(budget_, 1 + keys_.visited_ - visited_before);
}

void RangeScan::add_records(const ZoneMap::Piece& piece, bool is_as_indexed) {
    const Keys::Stretch indexed = keys_.find_range(piece.span);
    if (is_as_indexed) {
        wants_records_ =
            keys_.visit_live(indexed, [this](const Record& record) { return records_.add(record); });
        if (!is_counted_) result_.count += indexed.live;
        return;
    }
    Keys::walk(indexed, Keys::Which::all, [this](const Key& key) {
        ++keys_.visited_;
        if (const Value* value = keys_.value_at(key, revision_)) {
            if (!is_counted_) ++result_.count;
            wants_records_ = wants_records_ && records_.add(record_of(key, *value));
        }
        return needs_more();
    });
}

}  // namespace kvbus::machine
