// The part of Keys that marks large removals and sweeps them (machine/removal.h).
#include <algorithm>
#include <utility>
#include <vector>

#include "base/hash.h"
#include "base/sometimes.h"
#include "machine/keys.h"

namespace kvbus::machine {
namespace {

constexpr std::size_t removals_max = 128;  // Each key lookup checks all of them.

OwnedSpan span_of(const Lease::Keys& names) {
    return {*names.begin(), *names.rbegin() + '\0'};
}

}  // namespace

// --- what is covered ---

bool Keys::is_covered(const Key& key, Revision at) const {
    return std::ranges::any_of(
        removals_, [&](const Removal& removal) { return removal.revision <= at && removal.covers(key); });
}

Coverage Keys::coverage(const ZoneMap::Piece& piece, Revision at) const {
    Coverage most = Coverage::none;
    for (const Removal& removal : removals_) {
        if (removal.revision <= at) most = std::max(most, removal.coverage(piece));
    }
    return most;
}

bool Keys::touches_removal(KeySpan span) const {
    return std::ranges::any_of(removals_, [&](const Removal& removal) { return removal.touches(span); });
}

Revision Keys::unswept_through() const {
    return removals_.empty() ? Revision{} : removals_.back().revision;
}

Tally Keys::tally_of(KeySpan span, LeaseId lease) const {
    Tally tally;
    zones_.visit_pieces(span, [&](const ZoneMap::Piece& piece) {
        const Coverage covered = coverage(piece, latest);
        const Interval leases = piece.zone->bounds.lease;
        if (covered == Coverage::all || (lease && (lease.value < leases.min || lease.value > leases.max)))
            return true;
        if (covered == Coverage::none && piece.is_whole && (!lease || leases.min == leases.max)) {
            tally += piece.zone->live;
            return true;
        }
        return walk(find_range(piece.span), Which::live, [&](const Key& key) {
            ++visited_;
            if ((!lease || key.newest->lease == lease) && is_live(key)) tally += Tally::of(key, *key.newest);
            return true;
        });
    });
    return tally;
}

// The lease's sums include covered records: of a removed range, or of an earlier lease with the same id.
Tally Keys::tally_of(LeaseId lease, const Lease::Keys& names) const {
    if (names.empty()) return {};
    const OwnedSpan span = span_of(names);
    const auto is_in_range = [&](const Removal& removal) {
        return !removal.lease && removal.touches(span.view());
    };
    const Tally& sums = by_lease_.find(lease)->second;
    if (sums.keys == names.size() && std::ranges::none_of(removals_, is_in_range)) return sums;

    constexpr std::uint64_t steps_per_look_up = 8;  // A lookup by name takes as long as this many steps.
    if (names.size() * steps_per_look_up > indexed_in(span.view())) return tally_of(span.view(), lease);
    Tally tally;
    for (const std::string& name : names) {
        const Key& key = *find(Probe{name, hash_bytes(name)});
        if (is_live(key)) tally += Tally::of(key, *key.newest);
    }
    return tally;
}

// --- marking ---

std::uint64_t Keys::mark_removed(KeySpan span, Revision revision) {
    const Tally tally = tally_of(span, {});
    if (tally.keys > 0) add_removal({revision, OwnedSpan::of(span)}, tally);
    return tally.keys;
}

// The removal is added even if no key is live, because the sweep frees the names.
std::uint64_t Keys::mark_removed(LeaseId lease, Lease::Keys names, Revision revision) {
    const Tally tally = tally_of(lease, names);
    OwnedSpan span = span_of(names);
    add_removal({revision, std::move(span), lease, std::move(names)}, tally);
    return tally.keys;
}

void Keys::add_removal(Removal removal, const Tally& tally) {
    sometimes(Sometimes::removal_marked);
    while (removals_.size() >= removals_max)
        sweep(zone_keys_max_);
    live_ -= tally;
    if (tally.keys > 0) history_.add_gap(removal.revision, tally);
    removal.keys_left = tally.keys;
    removals_.push_back(std::move(removal));
}

// --- sweeping ---

// The oldest removal goes first, so a key that several cover belongs to the oldest.
void Keys::sweep(std::uint64_t keys_max) {
    while (keys_max > 0 && !removals_.empty()) {
        Removal& removal = removals_.front();
        keys_max -= removal.lease ? sweep_lease(removal, keys_max) : sweep_range(removal, keys_max);
        if (removal.keys_left == 0 && removal.names.empty()) removals_.pop_front();
    }
}

std::uint64_t Keys::sweep_range(Removal& removal, std::uint64_t keys_max) {
    std::uint64_t visited = 0;
    const bool saw_all = walk(find_range(removal.span.view()), Which::all, [&](Key& key) {
        if (visited == keys_max || removal.keys_left == 0) {
            removal.span.key = key.view();
            return false;
        }
        ++visited;
        sweep_key(removal, key);
        return true;
    });
    KV_CHECK(!saw_all || removal.keys_left == 0, "a range has fewer keys than its zones counted");
    return visited;
}

std::uint64_t Keys::sweep_lease(Removal& removal, std::uint64_t keys_max) {
    constexpr std::uint64_t group_max = 64;
    std::vector<std::string_view> group;
    group.reserve(group_max);
    auto rest = removal.names.begin();
    for (; rest != removal.names.end() && group.size() < std::min(keys_max, group_max); ++rest)
        group.emplace_back(*rest);
    KV_CHECK(!group.empty(), "a lease has fewer keys than were counted");
    prefetch(group);
    for (const std::string_view name : group) {
        if (Key* key = find(Probe{name, hash_bytes(name)})) sweep_key(removal, *key);
    }
    if (rest != removal.names.end()) removal.span.key = *rest;
    removal.names.erase(removal.names.begin(), rest);
    return group.size();
}

void Keys::sweep_key(Removal& removal, Key& key) {
    if (key.is_live() && removal.covers(key)) {
        history_.fill_gap(key, add_tombstone(removal, key));
    } else if (const auto early = removal.early_tombstones.extract(&key)) {
        history_.fill_gap(key, early.mapped());
    } else {
        return;
    }
    --removal.keys_left;
}

void Keys::add_early_tombstone(Key& key) {
    const auto removal =
        std::ranges::find_if(removals_, [&](const Removal& each) { return each.covers(key); });
    if (removal != removals_.end()) removal->early_tombstones.emplace(&key, add_tombstone(*removal, key));
}

// add_removal() has already accounted for the key in live_ and in the history.
Value* Keys::add_tombstone(const Removal& removal, Key& key) {
    if (!removal.lease && on_swept_) on_swept_(record_of(key, *key.newest));
    set_live(&key, false);
    Value* tombstone = ValueHeap::make_tombstone();
    tombstone->mod_revision = removal.revision;
    tombstone->hash = hash_of_tombstone(*tombstone);
    before_change(key, *tombstone);
    tombstone->push_onto(key.newest);
    return tombstone;
}

}  // namespace kvbus::machine
