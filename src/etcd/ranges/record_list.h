// The records of one range in a reply. A first pass finds their number and size, and a second one reads them.
// Owned by the loop thread.
//
// For any order but by key, the first pass keeps each key with its sort fields, and the second reads the keys
// one by one. Invariant: the second pass yields exactly what the first has measured, or fails.
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <set>
#include <vector>

#include "etcd/limits/quota.h"
#include "etcd/ranges/key_order_pages.h"
#include "etcd/ranges/revision_pin.h"
#include "machine/range_order.h"

namespace kvbus::etcd {

class RecordList {
  public:
    using OnMeasured = std::function<void(const std::optional<Status>& failure)>;
    using OnPage = std::function<void(OrStatus<std::vector<KeyValue>>)>;

    RecordList(Selection selection, Quota& sort_memory);

    // One page at a time, of about `bytes`. A page may be empty.
    void measure_page(RevisionPin& pin, std::size_t bytes, OnMeasured done);
    void read_page(const RevisionPin& pin, std::size_t bytes, OnPage done);

    [[nodiscard]] bool is_measured() const { return is_measured_; }
    [[nodiscard]] bool is_read() const { return size_ == 0; }
    [[nodiscard]] bool is_sorted() const { return !machine::is_in_key_order(selection_.options); }

    // Number and gRPC-encoded size of the records that are measured and not yet read.
    [[nodiscard]] std::size_t size() const { return size_; }
    [[nodiscard]] std::size_t bytes() const { return bytes_; }
    [[nodiscard]] const client::RangeSummary& summary() const { return summary_; }

  private:
    struct Sorted {
        KeyValue record;    // Has its value only if that is the sort field.
        Revision read_at;   // A transaction reads some keys before its writes, and some after them.
        std::size_t bytes;  // Encoded size in the reply, in bytes.
    };
    struct InOrder {
        const GetOptions& options;
        bool operator()(const Sorted& a, const Sorted& b) const {
            return client::sorts_before(a.record, b.record, options);
        }
    };

    [[nodiscard]] KeyOrderPages first_pass() const;
    [[nodiscard]] std::optional<Status> add(std::vector<KeyValue>& records, Revision read_at);
    [[nodiscard]] Sorted take(std::set<Sorted, InOrder>::iterator entry);
    void read_sorted(const RevisionPin& pin, std::size_t bytes, OnPage done);
    [[nodiscard]] OrStatus<std::vector<KeyValue>> count_as_read(std::vector<KeyValue> records);

    Selection selection_;
    std::optional<KeyOrderPages> pass_;  // Set while a pass runs.
    std::set<Sorted, InOrder> sorted_{InOrder{selection_.options}};
    Quota& sort_memory_;
    Quota::Charge sorted_bytes_;
    client::RangeSummary summary_;
    std::size_t size_ = 0;
    std::size_t bytes_ = 0;
    bool is_measured_ = false;
};

}  // namespace kvbus::etcd
