// A block of the history on disk: consecutive changes, each with the record that it replaced. Pure.
//
// The index has everything but the values, so that a search reads no values. Those follow each other in the
// order of the index, a replaced value before its successor, which usually resembles it and so compresses
// well.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include <kvbus/error.h>

#include "machine/machine.h"

namespace kvbus::wire {

// The member applied these revisions between the two times, which count from 1970.
struct TimeSpan {
    Revision first, last;
    std::chrono::milliseconds begin{}, end{};
    std::chrono::milliseconds step{};  // The clock was set forward by so much since the span before.
};

struct BlockPreamble {
    std::vector<std::string> unrecorded_prefixes{};
    // Each span is in the block that completes its last revision. Revisions of unknown time have none.
    std::vector<TimeSpan> times{};
};

struct IndexedRecord {
    Revision create_revision{}, mod_revision{};
    std::uint64_t version = 0;  // 0: there is no such record
    LeaseId lease{};
    std::uint64_t value_bytes = 0;
};

struct IndexedEvent {
    std::string_view key;
    std::uint64_t offset = 0;  // As in machine::EventPosition.
    IndexedRecord record{}, previous{};
    std::chrono::milliseconds previous_ttl{};  // 0, or a value of machine/past_ttl.h

    [[nodiscard]] machine::EventPosition position() const { return {record.mod_revision, offset}; }
};

// All changes from `first` to before `end`, except those with an unrecorded prefix.
struct HistoryBlock {
    machine::EventPosition first{}, end{};
    BlockPreamble preamble{};
    std::string events{};  // The encoded IndexedEvents.
    std::string values{};

    void add(const machine::Event& event, std::uint64_t offset, std::chrono::milliseconds previous_ttl);
    [[nodiscard]] std::size_t bytes() const { return events.size() + values.size(); }
    [[nodiscard]] std::string index() const;
};

// Errors of all: damaged.
// Decodes the preamble, and takes the events that `keeps` accepts. The caller sets the positions.
[[nodiscard]] Result<HistoryBlock> filtered_block(std::string_view index, std::string_view values,
                                                  const std::function<bool(const IndexedEvent&)>& keeps);
[[nodiscard]] Result<BlockPreamble> preamble_of(std::string_view index);
// Visits each event with the offset of its values, until `visit` returns false.
[[nodiscard]] Result<void> visit_index(
    std::string_view index, const std::function<bool(const IndexedEvent&, std::uint64_t values_at)>& visit);

}  // namespace kvbus::wire
