#include "node/reads/watch_set.h"

#include <algorithm>
#include <cstddef>
#include <memory>
#include <span>

#include "base/check.h"

namespace kvbus::node {
namespace {

constexpr std::size_t shared_bytes_min = 256;  // A smaller event is cheaper to copy.
// Merging only saves work, so the search for an equal group may give up.
constexpr std::size_t merge_candidates_max = 8;

bool have_same_options(const wire::WatchRequest& a, const wire::WatchRequest& b) {
    return a.prev_kv == b.prev_kv && a.keys_only == b.keys_only && a.no_put == b.no_put &&
           a.no_delete == b.no_delete && a.no_wait == b.no_wait && a.bytes_max == b.bytes_max;
}

}  // namespace

void WatchSet::add(WatchGroups& from, Group group) {
    KV_CHECK(group->events.empty() && !group->requesters.empty());
    std::vector<Group>& bucket = by_range_[group->range()];
    for (const Group other : std::span(bucket).last(std::min(bucket.size(), merge_candidates_max))) {
        if (!other->events.empty() || !have_same_options(other->options, group->options)) continue;
        if (other->requesters.size() < group->requesters.size()) other->requesters.swap(group->requesters);
        other->requesters.merge(group->requesters);
        from.erase(group);
        return update_deadline(other);
    }
    idle_.splice(idle_.end(), from, group);
    group->bucket = &bucket;
    group->index_in_bucket = bucket.size();
    bucket.push_back(group);
    group->by_deadline =
        by_deadline_.emplace_hint(by_deadline_.end(), group->requesters.begin()->first, group);
}

WatchSet::Match& WatchSet::match(const machine::Event& event) {
    match_.groups.clear();
    std::uint64_t candidates = 0;
    const std::uint64_t probes = by_range_.visit(event.record.key, [&](const std::vector<Group>& bucket) {
        candidates += bucket.size();
        for (const auto group : bucket) {
            if (event.is_put ? !group->options.no_put : !group->options.no_delete)
                match_.groups.push_back(group);
        }
    });
    constexpr std::uint64_t key_bytes_per_probe = 256;
    match_.work =
        (probes * (1 + event.record.key.size() / key_bytes_per_probe) + candidates) * watch_cost::probe;
    return match_;
}

std::vector<WatchSet::Group> WatchSet::match(const machine::Gap& gap) {
    std::vector<Group> groups;
    for (WatchGroups* list : {&idle_, &woken_, &full_}) {
        for (auto group = list->begin(); group != list->end(); ++group)
            if (!group->options.no_delete && gap.touches(group->range())) groups.push_back(group);
    }
    return groups;
}

std::uint64_t WatchSet::deliver(const machine::Event& event, const std::vector<Group>& groups) {
    std::uint64_t work = groups.size() * watch_cost::delivery;
    for (const auto group : groups) {
        KV_CHECK(!group->is_full());
        WatchGroups& list_before = list_of(*group);
        const std::size_t bytes_before = group->events.bytes();
        if (bytes_before == 0) by_deadline_.erase(group->by_deadline);
        if (groups.size() > 1) {
            work += add_encoded(event, *group);
        } else {
            group->events.add(event, group->options);
            work += watch_cost::encoding + watch_cost::copy(group->events.bytes() - bytes_before);
        }
        group->last_event = event.record.mod_revision;
        bytes_ += group->events.bytes() - bytes_before;
        if (WatchGroups& list = list_of(*group); &list != &list_before)
            list.splice(list.end(), list_before, group);
    }
    if (groups.size() <= 1) return work;
    for (Encoding& encoding : encodings_) {
        encoding.event.clear();
        encoding.shared.reset();
    }
    return work;
}

// Encodes the event only for the first group that wants it in this form.
std::uint64_t WatchSet::add_encoded(const machine::Event& event, WatchGroup& group) {
    Encoding& encoding = encodings_[(group.options.prev_kv ? 1U : 0U) + (group.options.keys_only ? 2U : 0U)];
    std::uint64_t work = 0;
    if (encoding.event.events() == 0) {
        encoding.event.add(event, group.options);
        work = watch_cost::encoding + watch_cost::copy(encoding.event.bytes());
        if (encoding.event.bytes() >= shared_bytes_min)
            encoding.shared = std::make_shared<wire::WatchReplyBuilder>(encoding.event);
    }
    if (encoding.shared) {
        group.events.share(encoding.shared);
        return work;
    }
    // Buffers of one size would all double at the same event, and take megabytes of fresh memory at once.
    if (const std::size_t bytes = encoding.event.bytes(); group.events.empty())
        group.events.reserve(2 * (bytes + woken_.size() % bytes));
    group.events.add(encoding.event);
    return work + watch_cost::copy(encoding.event.bytes());
}

WatchGroups WatchSet::take(Group group, WatchPosition position) {
    WatchGroups taken;
    if (move_out(group, position, taken)) by_range_.erase(group->range());
    return taken;
}

WatchGroups WatchSet::take(std::span<const Group> groups, WatchPosition position) {
    WatchGroups taken;
    std::vector<machine::KeySpan> unwatched;
    unwatched.reserve(groups.size());
    for (const auto group : groups)
        if (move_out(group, position, taken)) unwatched.push_back(group->range());
    by_range_.erase(unwatched, [](const std::vector<Group>& bucket) { return bucket.empty(); });
    return taken;
}

// Returns true if no other group has this range. The caller then erases the range from the index.
bool WatchSet::move_out(Group group, WatchPosition position, WatchGroups& to) {
    std::vector<Group>& bucket = *std::exchange(group->bucket, nullptr);
    bucket.back()->index_in_bucket = group->index_in_bucket;
    bucket[group->index_in_bucket] = bucket.back();
    bucket.pop_back();
    if (group->events.empty()) by_deadline_.erase(group->by_deadline);
    bytes_ -= group->events.bytes();
    group->position = position;
    to.splice(to.end(), list_of(*group), group);
    return bucket.empty();
}

WatchGroups WatchSet::take_any(WatchPosition position) {
    if (has_full()) return take_full(position);
    return has_woken() ? take_woken(position) : take(idle_.begin(), position);
}

WatchGroups WatchSet::take_expired(WatchPosition position) {
    const Group group = by_deadline_.begin()->second;
    if (group->requesters.size() == 1) return take(group, position);
    WatchGroups taken;
    taken.push_back(
        {.key = group->key, .range_end = group->range_end, .options = group->options, .position = position});
    taken.back().requesters.insert(group->requesters.extract(group->requesters.begin()));
    update_deadline(group);
    return taken;
}

std::size_t WatchSet::expire_held(const std::function<bool(const Requester&)>& should_expire) {
    if (idle_.empty()) return 0;
    const Group group = idle_.begin();
    idle_.splice(idle_.end(), idle_, group);
    make_due(group, never, should_expire);
    return group->requesters.size();
}

std::uint64_t WatchSet::expire(machine::KeySpan range, const Route& route) {
    const std::function<bool(const Requester&)> is_of_route = [&](const Requester& requester) {
        return requester.route.address.view() == route.address.view();
    };
    std::uint64_t requests = 0;
    const std::uint64_t probes = by_range_.visit(range.key, [&](const std::vector<Group>& bucket) {
        for (const auto group : bucket) {
            if (group->key != range.key || group->range_end != range.range_end) return;
            if (!group->events.empty()) continue;
            make_due(group, at_once, is_of_route);
            requests += group->requesters.size();
        }
    });
    return (probes + requests) * watch_cost::probe;
}

// Considers only the requests whose deadline is `from` or later.
void WatchSet::make_due(Group group, Instant from,
                        const std::function<bool(const Requester&)>& should_expire) {
    for (auto next = group->requesters.lower_bound(from); next != group->requesters.end();) {
        const auto waiting = next++;
        if (waiting->first == at_once || !should_expire(waiting->second)) continue;
        auto moved = group->requesters.extract(waiting);
        moved.key() = at_once;
        group->requesters.insert(std::move(moved));
    }
    update_deadline(group);
}

Instant WatchSet::deadline() const {
    return by_deadline_.empty() ? never : by_deadline_.begin()->first;
}

WatchGroups& WatchSet::list_of(const WatchGroup& group) {
    if (group.events.empty()) return idle_;
    return group.is_full() ? full_ : woken_;
}

void WatchSet::update_deadline(Group group) {
    auto entry = by_deadline_.extract(group->by_deadline);
    entry.key() = group->requesters.begin()->first;
    group->by_deadline = by_deadline_.insert(std::move(entry));
}

}  // namespace kvbus::node
