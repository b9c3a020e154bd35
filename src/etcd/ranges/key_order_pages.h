// One pass over the records of a range, in key order and page by page. Pure: the caller does the I/O.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "client/paging/pager.h"
#include "machine/key_span.h"

namespace kvbus::etcd {

// The store as an operation sees it. A transaction writes no key twice, so in its middle each key is either
// as before the transaction or as after it.
struct StoreView {
    Revision before{};  // 0 means the current revision, which the first page fixes.
    Revision after{};
    // Earlier operations have written the first `writes` of these spans.
    std::shared_ptr<std::vector<machine::OwnedSpan>> written{};
    std::size_t writes = 0;
    Revision revision_min{};  // A read of the current revision must not be older.
};

struct Selection {
    std::string key;
    GetOptions options;
    StoreView view{};
};

struct PageRequest {
    std::string key;
    GetOptions options;
    bool with_sizes = false;
    bool continues = false;  // The revision is known, and the count is not needed.
};

class KeyOrderPages {
  public:
    // The selection's order is ignored. With `wants_sizes`, a node gives sizes instead of values, if it can.
    KeyOrderPages(const Selection& selection, bool wants_sizes);

    [[nodiscard]] bool is_done() const { return !pager_; }
    // If so, a further page has no records, and only settles the summary's `more`.
    [[nodiscard]] bool has_reached_limit() const { return left_ == 0; }
    [[nodiscard]] PageRequest request() const;
    // If it returns false, discard the result and send the new request.
    [[nodiscard]] bool accept(Result<GetResult>& page);

    [[nodiscard]] std::size_t value_bytes_of(
        const KeyValue& record) const;  // Call it before the next accept().
    // The header and the count are valid only if the view had no revision.
    [[nodiscard]] const client::RangeSummary& summary() const { return summary_; }

  private:
    struct Segment {  // All of its keys are read at one revision.
        std::string key;
        std::string range_end;
        Revision revision;
    };
    [[nodiscard]] static std::deque<Segment> segments_of(const Selection& selection);
    void begin_segment();

    GetOptions options_;
    Revision revision_min_;
    std::deque<Segment> segments_;  // Segments after the one that `pager_` reads.
    std::optional<client::Pager> pager_;
    std::uint64_t left_;  // The limit admits this many more records.
    bool with_sizes_;
    bool continues_;
    client::RangeSummary summary_;
};

}  // namespace kvbus::etcd
