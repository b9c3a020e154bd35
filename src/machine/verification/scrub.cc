// Reads all records again, a part at a time: first the newest value of each key, then the values that the
// history's changes have replaced. The keys come from the hash index, whose order no damaged key can disturb.
#include <algorithm>
#include <array>
#include <span>

#include "machine/machine_state.h"

namespace kvbus::machine {
namespace {

// Records prefetched in one batch, so that their cache misses overlap.
constexpr std::size_t records_per_group = 32;

// The cost resembles the record's part of Machine::memory_bytes().
void check_record(RecordChecks& checks, const Key& key, const Value& value, std::int64_t& bytes) {
    checks.check(key, value);
    bytes -= static_cast<std::int64_t>(weights::live_key + key.size + value.size);
}

}  // namespace

bool Keys::scrub(std::int64_t& bytes) {
    std::array<Key*, records_per_group> group;
    while (bytes > 0 && !scrub_cursor_.is_at_end()) {
        PointIndex<Key>::Cursor ahead = scrub_cursor_;
        std::size_t count = 0;
        while (count < group.size() && (group[count] = points_.next(ahead)) != nullptr)
            __builtin_prefetch(group[count++]);
        for (const Key* key : std::span(group).first(count)) {
            __builtin_prefetch(key->view().data() + key->size);
            key->newest->prefetch_head();
        }
        for (const Key* key : std::span(group).first(count))
            key->newest->prefetch_content();
        for (std::size_t done = 0; done < group.size() && bytes > 0; ++done)
            if (const Key* key = points_.next(scrub_cursor_))
                check_record(history_.checks(), *key, *key->newest, bytes);
    }
    if (!scrub_cursor_.is_at_end() || !history_.scrub(bytes)) return false;
    scrub_cursor_ = {};
    return true;
}

// The changes of a gap are checked in the next pass.
bool History::scrub(std::int64_t& bytes) {
    constexpr std::size_t heads_ahead = 16, replaced_ahead = 8, contents_ahead = 4;
    const auto ahead = [&](std::size_t changes) -> const Change& {
        return changes_[std::min<Position>(scrubbed_ + changes, first_gap() - 1)];
    };
    for (scrubbed_ = std::max(scrubbed_, changes_.first()); scrubbed_ < changes_.end();) {
        if (bytes <= 0) return false;
        if (const auto gap = gap_from(scrubbed_); gap != gaps_.end() && scrubbed_ >= gap->first) {
            scrubbed_ = gap->end;
            continue;
        }
        if (scrubbed_ < first_gap()) {
            ahead(heads_ahead).value->prefetch_head();
            __builtin_prefetch(ahead(heads_ahead).key);
            if (const Value* soon = ahead(replaced_ahead).value->older) soon->prefetch_head();
            if (const Value* soon = ahead(contents_ahead).value->older) soon->prefetch_content();
        }
        const Change& change = changes_[scrubbed_++];
        bytes -= static_cast<std::int64_t>(weights::change);
        if (change.value->older != nullptr) check_record(checks_, *change.key, *change.value->older, bytes);
    }
    scrubbed_ = 0;
    return true;
}

void History::check(EventPosition from, EventPosition end) {
    const auto position_of = [&](EventPosition event, std::uint64_t released) {
        return std::min(first_from(event.revision) + event.offset - std::min(event.offset, released),
                        first_from(Revision{event.revision.value + 1}));
    };
    const std::uint64_t released = from.revision == retained_.end().revision ? retained_.end().offset : 0;
    const Position last = std::min(position_of(end, 0), first_gap());
    for (Position at = position_of(from, released); at < last; ++at) {
        const Change& change = changes_[at];
        checks_.check(*change.key, *change.value);
        if (change.value->older != nullptr) checks_.check(*change.key, *change.value->older);
    }
}

void Machine::check_events(EventPosition from, EventPosition end) {
    state_->contents.keys.check_events(from, end);
}

// What a large record takes beyond `bytes` is deducted from the next calls.
bool Machine::scrub(std::uint64_t bytes) {
    std::int64_t& balance = state_->scrub_balance;
    balance += static_cast<std::int64_t>(bytes);
    if (!state_->contents.keys.scrub(balance)) return false;
    balance = 0;
    state_->check_auth();
    return true;
}

void Machine::State::check_auth() {
    if (!auth.matches_hash()) contents.keys.checks().report("the users and roles do not match their hash");
}

const std::optional<std::string>& Machine::damage() const {
    return state_->contents.keys.checks().damage();
}

}  // namespace kvbus::machine
