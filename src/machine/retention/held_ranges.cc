#include "machine/retention/held_ranges.h"

#include <algorithm>

namespace kvbus::machine {
namespace {

// A copy's control block, its entry in a hold, and the allocator's headers.
constexpr std::size_t held_copy_overhead = 160;

bool covers(KeySpan outer, KeySpan inner) {
    return inner.is_point() ? outer.contains(inner.key) : !outer.is_point() && outer.includes(inner);
}

}  // namespace

Record HeldRanges::Copy::record() const {
    return {kv.key, kv.value, kv.create_revision, kv.mod_revision, kv.version, kv.lease};
}

void HeldRanges::hold(const std::string& name, const HoldScope& scope, Revision compacted, Instant until) {
    const auto found = holds_.find(name);
    if (found == holds_.end()) {
        if (holds_.size() >= holds_max && !make_room_for(scope.reader)) return;
        const Revision first = std::max(scope.first, compacted);
        holds_.emplace(name, Hold{OwnedSpan::of(scope.span), first, scope.last, until, scope.reader});
        oldest_ = std::min(oldest_, first);
        return;
    }
    Hold& hold = found->second;
    hold.until = until;
    hold.first = std::max(hold.first, scope.first);
    hold.last = std::min(hold.last, scope.last);
    if (!covers(hold.span.view(), scope.span)) return;
    hold.copies.erase(hold.copies.begin(), hold.copies.lower_bound(scope.span.key));
    hold.span = OwnedSpan::of(scope.span);
}

// Ends a hold of the reader with the most, unless that leaves it with fewer than the newcomer.
bool HeldRanges::make_room_for(CredentialId reader) {
    std::map<CredentialId, std::size_t> counts;
    for (const auto& [name, hold] : holds_)
        ++counts[hold.reader];
    const auto most = std::ranges::max_element(counts, {}, [](const auto& each) { return each.second; });
    if (most->second <= counts[reader] + 1) return false;
    holds_.erase(std::ranges::find(holds_, most->first, [](const auto& each) { return each.second.reader; }));
    return true;
}

void HeldRanges::end(const std::string& name) {
    holds_.erase(name);
    update_oldest();
}

void HeldRanges::end_expired(Instant now) {
    std::erase_if(holds_, [now](const auto& each) { return each.second.until <= now; });
    update_oldest();
}

void HeldRanges::limit(std::size_t bytes) {
    while (bytes_ > bytes)
        holds_.erase(
            std::ranges::max_element(holds_, {}, [](const auto& each) { return each.second.copies.size(); }));
}

void HeldRanges::update_oldest() {
    oldest_ = revision_max;
    for (const auto& [name, hold] : holds_)
        oldest_ = std::min(oldest_, hold.first);
}

const HeldRanges::Copies* HeldRanges::copies_for(const std::string& name, KeySpan span, Revision at) const {
    const auto found = holds_.find(name);
    if (found == holds_.end()) return nullptr;
    const Hold& hold = found->second;
    return hold.first <= at && at <= hold.last && covers(hold.span.view(), span) ? &hold.copies : nullptr;
}

void HeldRanges::on_release(const Record& record, Revision replaced) {
    std::shared_ptr<const Copy> copy;
    for (auto& [name, hold] : holds_) {
        const Revision earliest = std::max(hold.first, record.mod_revision);
        if (earliest > hold.last || earliest >= replaced || !hold.span.view().contains(record.key)) continue;
        if (!copy) {
            const std::size_t bytes =
                sizeof(Copy) + held_copy_overhead + record.key.size() + record.value.size();
            bytes_ += bytes;
            copy.reset(new Copy{owned(record), replaced}, [this, bytes](const Copy* unused) {
                bytes_ -= bytes;
                delete unused;
            });
        }
        hold.copies.emplace(copy->kv.key, copy);
    }
}

}  // namespace kvbus::machine
