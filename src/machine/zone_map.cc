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

bool ZoneMap::visit_pieces(KeySpan range, const std::function<bool(const Piece&)>& visit) {
    const auto first = covering(range.key);
    const auto last =
        range.is_open_ended() ? by_first_name_.end() : by_first_name_.lower_bound(range.range_end);
    for (auto next = first; next != last;) {
        const auto zone = next++;
        const KeySpan span{zone == first ? range.key : zone->first,
                           next == last ? range.range_end : next->first};
        const bool is_whole = (zone != first && next != last) || span.includes(span_of(zone));
        if (!visit({span, &zones_[zone->second], is_whole})) return false;
    }
    return true;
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
        zone.note(*key, *key->newest, /*replaced=*/nullptr);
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
