#include "machine/history.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "base/mutant.h"
#include "machine/image.h"
#include "machine/weights.h"

namespace kvbus::machine {
namespace {

constexpr std::size_t prefetch_distance = 8;  // in changes; enough to hide the wait for memory

}  // namespace

void History::add(Key& key, Value* value) {
    KV_CHECK(value->mod_revision > compacted_ && value->mod_revision >= newest(), "a change out of order");
    const bool was_live = key.is_live();
    if (was_live) bytes_ += key.newest->bytes_held();  // else a tombstone, which counts already
    if (value->is_tombstone()) bytes_ += value->bytes_held() + key.bytes_held();
    if (key.newest != nullptr && !was_live) bytes_ -= key.bytes_held();
    bytes_ += weights::change;
    value->older = key.newest;
    key.newest = value;
    changes_.push_back({value->mod_revision, &key, value});
}

void History::add_released(Key& key, Value* value) {
    KV_CHECK(key.newest == nullptr);
    value->released = telling_.mark();
    if (value->is_tombstone()) bytes_ += value->bytes_held() + key.bytes_held();
    key.newest = value;
}

void History::compact(Revision revision) {
    compacted_ = std::max(compacted_, revision);
}

// A change that is compacted takes along what it replaced. Nothing else points there: the event of the older
// value went before, and with it whatever that one had replaced.
void History::release_some(std::size_t events_max, const std::function<void(Key*)>& forget) {
    for (; events_max > 0 && !changes_.empty() && changes_.front().revision <= compacted_; --events_max) {
        bool image_runs = telling_.running();
        if (mutated(Mutant::image_without_what_went_meanwhile)) image_runs = false;
        if (image_runs) [[unlikely]]
            tell_before_release();
        prefetch_after(0);
        const Change change = changes_.front();
        changes_.pop_front();
        bytes_ -= weights::change;
        change.value->released = telling_.mark();
        if (change.value->older != nullptr) release_value(std::exchange(change.value->older, nullptr));
        if (change.value->is_tombstone() && change.key->newest == change.value) {
            bytes_ -= change.key->bytes_held();
            release_value(std::exchange(change.key->newest, nullptr));
            forget(change.key);
        }
    }
}

// For a walk along the changes that touches each value, and the value that it replaced. gcc drops the call of
// a function that only prefetches, unless it is inlined first.
[[gnu::always_inline]] inline void History::prefetch_after(std::size_t change) const {
    if (change + 2 * prefetch_distance >= changes_.size()) return;
    const Value* far = changes_[change + 2 * prefetch_distance].value;
    __builtin_prefetch(far);
    __builtin_prefetch(&far->older);
    __builtin_prefetch(changes_[change + prefetch_distance].value->older);
}

void History::release_value(Value* value) {
    bytes_ -= value->bytes_held();
    Value::destroy(value);
}

void History::visit(Revision first, const std::function<bool(const Event&)>& visit,
                    std::uint64_t skipped) const {
    KV_CHECK(first > compacted_, "these changes are compacted");
    auto begin = first_from(first);
    if (skipped > 0) {
        const auto changes = static_cast<std::uint64_t>(first_from(Revision{first.value + 1}) - begin);
        begin += static_cast<std::ptrdiff_t>(std::min(skipped, changes));
    }
    for (auto change = begin; change != changes_.end(); ++change) {
        const Value& value = *change->value;
        Event event;
        event.is_put = !value.is_tombstone();
        event.record = record_of(*change->key, value);
        if (value.older != nullptr && !value.older->is_tombstone())
            event.previous = record_of(*change->key, *value.older);
        if (!visit(event)) return;
    }
}

// --- images ---

void History::begin_image(ImageSink& sink) {
    telling_.begin(sink);
    told_ = 0;
    untold_ = changes_.size();
    if (untold_ == 0) telling_.end();
}

void History::continue_image(std::size_t& parts) {
    for (; telling_.running() && parts > 0; --parts) {
        prefetch_after(told_);
        if (const std::size_t at = told_ + prefetch_distance; at < changes_.size()) {
            __builtin_prefetch(changes_[at].key);
            changes_[at].value->prefetch_content();
        }
        tell_next();
    }
}

// A value that was released before the image began, and replaced before, is found here and nowhere else: what
// held it was the change that replaced it.
void History::tell_next() {
    const Change& change = changes_[told_];
    const Value* older = change.value->older;
    if (older != nullptr && was_released(*older)) telling_.sink().base(record_of(*change.key, *older));
    telling_.sink().change(record_of(*change.key, *change.value));
    ++told_;
    if (--untold_ == 0) telling_.end();
}

void History::tell_before_release() {
    if (told_ == 0) tell_next();
    --told_;
}

// --- reads ---

// Two searches take turns. One goes back along the key's chain, and ends soon for a key that seldom changes.
// The other goes forward to the key's first change after the revision, and ends soon for one that often does.
const Value* History::value_at(const Key& key, Revision revision) const {
    constexpr int chain_steps = 32;
    constexpr std::ptrdiff_t history_steps = 1024;  // these take as long: changes lie side by side in memory
    const auto if_live = [](const Value* value) {
        return value == nullptr || value->is_tombstone() ? nullptr : value;
    };
    const Value* value = key.newest;
    for (std::optional<Changes::const_iterator> change;;) {
        for (int step = 0; step < chain_steps; ++step, value = value->older)
            if (value == nullptr || value->mod_revision <= revision) return if_live(value);
        if (!change) change = first_from(Revision{revision.value + 1});
        const auto last = *change + std::min(history_steps, changes_.end() - *change);
        change = std::ranges::find(*change, last, &key, &Change::key);
        if (*change != last) return if_live((*change)->value->older);
    }
}

std::optional<Revision> History::oldest() const {
    if (!changes_.empty() && changes_.front().revision > compacted_) return changes_.front().revision;
    const auto change = first_from(Revision{compacted_.value + 1});
    if (change == changes_.end()) return std::nullopt;
    return change->revision;
}

Revision History::newest() const {
    return changes_.empty() ? Revision{} : changes_.back().revision;
}

History::Changes::const_iterator History::first_from(Revision revision) const {
    return std::partition_point(changes_.begin(), changes_.end(),
                                [&](const Change& change) { return change.revision < revision; });
}

}  // namespace kvbus::machine
