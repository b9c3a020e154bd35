#include "machine/zone_map.h"

#include <iterator>

namespace kvbus::machine {

ZoneMap::ByName::const_iterator ZoneMap::covering(std::string_view name) const {
    return std::prev(by_first_name_.upper_bound(name));
}

KeySpan ZoneMap::span_of(ByName::const_iterator zone) const {
    const auto next = std::next(zone);
    return {zone->first, next == by_first_name_.end() ? KeySpan::open_end : next->first};
}

std::vector<ZoneMap::Piece> ZoneMap::pieces_of(KeySpan range) {
    const auto last =
        range.is_open_ended() ? by_first_name_.end() : by_first_name_.lower_bound(range.range_end);
    std::vector<Piece> pieces;
    for (auto zone = covering(range.key); zone != last; ++zone)
        pieces.push_back({span_of(zone), &zones_[zone->second], true});
    if (Piece& first = pieces.front(); first.span.key != range.key) {
        first.span.key = range.key;
        first.is_whole = false;
    }
    if (Piece& end = pieces.back(); end.span.range_end != range.range_end) {
        end.span.range_end = range.range_end;
        end.is_whole = false;
    }
    return pieces;
}

void ZoneMap::add(Key& key) {
    key.zone = covering(key.view())->second;
    ++zone_of(key).keys;
}

void ZoneMap::remove(const Key& key) {
    if (--zone_of(key).keys > 0) return;
    const auto zone = covering(key.view());
    if (zone == by_first_name_.begin()) return;
    unused_.push_back(zone->second);
    by_first_name_.erase(zone);
}

void ZoneMap::refill(std::span<Key* const> keys) {
    const std::uint32_t number = covering(keys.front()->view())->second;
    Zone& zone = zones_[number] = {.keys = static_cast<std::uint32_t>(keys.size())};
    for (Key* key : keys) {
        key->zone = number;
        zone.note(*key->newest, /*was_live=*/false);
    }
}

void ZoneMap::split_off(std::span<Key* const> keys) {
    KV_CHECK(keys.front()->view() > KeySpan::open_end, "this name cannot be the end of the zone before");
    by_first_name_.emplace(keys.front()->view(), add_zone());
    refill(keys);
}

std::uint32_t ZoneMap::add_zone() {
    if (unused_.empty()) {
        zones_.emplace_back();
        return static_cast<std::uint32_t>(zones_.size() - 1);
    }
    const std::uint32_t number = unused_.back();
    unused_.pop_back();
    return number;
}

}  // namespace kvbus::machine
