// What a range query asks for beyond the range: filters, an order, a limit; and how large its answer may be.
// Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <span>
#include <string_view>
#include <vector>

#include "machine/machine.h"
#include "machine/record_bounds.h"

namespace kvbus::machine {

// Of the records in an answer, each of which counts its key, its value and an overhead.
struct AnswerBounds {
    std::uint64_t bytes_max = std::numeric_limits<std::uint64_t>::max();
    std::uint64_t record_overhead = 0;
    PageBounds page{};
};

// Whether the answer holds every record of the range, with its value.
[[nodiscard]] bool takes_all(const RangeQuery& query);

// The answer for a range that has this record and no other.
[[nodiscard]] RangeResult arrange_one(const RangeQuery& query, const AnswerBounds& bounds, Record record);

// Takes the records of a range in the order of their keys and keeps those of the answer: those that pass the
// filters, sorted, and cut down to the limit, as etcd 3.4 does: a target other than the key, but no order,
// sorts upwards what was fetched for the limit. Equals stay in the order of their keys. It never holds many
// more records than the answer may have, however large the range.
class Arrangement {
  public:
    Arrangement(const RangeQuery& query, const AnswerBounds& bounds);  // the query outlives it
    Arrangement(RangeQuery&&, const AnswerBounds&) = delete;

    // The range has so many records. False: that alone makes the answer too large, and none need be added.
    bool expect(std::uint64_t count);
    // False: the answer does not depend on any record that comes later.
    bool add(const Record& record);

    // About so many records are added at most, however large the range.
    [[nodiscard]] std::uint64_t wanted_max() const;

    // After the last add(): sorts or merges so many records, which spares finish() that work. True when done.
    bool sort_some(std::uint64_t records_max);

    // Sets the records, `more`, and the code too_large if they exceed the bounds.
    void finish(RangeResult& result);

    // The rest lets the caller pass over groups of records. A group is a stretch of keys from `first_key` on,
    // none of which was added yet.
    [[nodiscard]] bool is_selective() const { return has_filter_ || picks_best(); }
    [[nodiscard]] bool rules_out(std::string_view first_key, const RecordBounds& group);
    // Whether the answer is the best few by a key or a number. Records may then be added in any order.
    [[nodiscard]] bool picks_best() const;
    [[nodiscard]] Record best_of(std::string_view first_key, const RecordBounds& group) const;  // possible
    [[nodiscard]] bool before(const Record& a, const Record& b) const;

  private:
    [[nodiscard]] std::uint64_t bytes_of(const Record& record) const;
    void keep_best();  // and the worst of them last
    void merge_some(std::uint64_t records_max);

    const RangeQuery& query_;
    AnswerBounds bounds_;
    bool has_filter_;
    bool takes_first_;     // the first that pass are the answer: there is nothing to choose from
    std::uint64_t limit_;  // the largest number for none
    std::vector<Record> records_;
    std::uint64_t bytes_ = 0;  // of the records that cannot be cut off any more
    std::uint64_t page_left_;  // bytes; no limit unless the answer is a page that may be cut
    bool too_large_ = false;
    bool cut_ = false;

    bool is_sorted_;
    std::size_t in_runs_ = 0;                    // records at the front of records_
    std::vector<std::span<const Record>> runs_;  // each is sorted; without the records that are merged
    std::vector<Record> merged_;
};

}  // namespace kvbus::machine
