// Executes reads of keys and ranges. A large range is scanned, sorted and encoded in parts, at the revision
// at which the read began. Each iteration runs one part, round robin. Owned by the loop thread.
//
// If that revision is compacted meanwhile, the read restarts and completes in one iteration. A read of the
// current revision therefore never fails as compacted.
//
// A client that reads in pages may hold its revision (machine/retention/held_ranges.h).
#pragma once

#include <cstddef>
#include <cstdint>
#include <list>
#include <memory>
#include <string>
#include <vector>

#include "machine/key_span.h"
#include "machine/machine.h"
#include "machine/range_scan.h"
#include "node/answers.h"
#include "node/reads/time_left.h"

namespace kvbus::node {

class RangeReads {
  public:
    // Encoding this much costs as much as visiting a key.
    static constexpr std::uint64_t bytes_per_key = 256;
    // A hold that is not renewed ends after this time, which outlasts a write's timeout and a short pause.
    static constexpr Duration hold_life = std::chrono::seconds{15};

    RangeReads(machine::Machine& machine, const TimeLeft& time_left, Answers& answers,
               std::uint64_t keys_per_part, const std::uint64_t& reply_bytes_max)
        : machine_(machine),
          time_left_(time_left),
          answers_(answers),
          keys_per_part_(keys_per_part),
          reply_bytes_max_(reply_bytes_max) {}

    // Answers the request or runs its first part. Returns the bytes sent for a range, or else 0.
    std::size_t serve(Instant now, const Requester& requester, Instant deadline,
                      const wire::RangeRequest& request);
    void serve_hold(Instant now, const Requester& requester, const wire::RangePaging& paging);
    void advance(Instant now);

    void invalidate_scans();
    void refuse_all(const Error& why);

    [[nodiscard]] bool empty() const { return reads_.empty(); }
    [[nodiscard]] bool is_full() const { return reads_.size() >= reads_max; }

  private:
    static constexpr std::size_t reads_max = 4;  // Each read may hold a reply of the maximum size.

    struct Read {
        Requester requester;
        Instant deadline;
        wire::ReplyHead head;  // Has the revision at the start of the read, from which the client may watch.
        machine::OwnedSpan span;
        wire::RangeRequest request;                  // Points into `span`.
        std::unique_ptr<machine::RangeScan> scan{};  // Null after invalidate_scans().
        std::string reply{};
        std::size_t encoded = 0;    // Counts the records in `reply`.
        std::vector<char> sizes{};  // The values of the scan's records, if the request asks for sizes.
    };
    // Both return true once the read is answered.
    bool do_part(Read& read, Instant now);
    bool encode_part(Read& read);
    [[nodiscard]] bool is_one_part(const Read& read) const;
    void renew_hold(Instant now, const Requester& requester, const wire::RangePaging& paging);
    [[nodiscard]] machine::RangeResult read_at_once(const Requester& requester,
                                                    const wire::RangeRequest& request) const;
    [[nodiscard]] bool refuse_if_too_large(const Requester& requester, const machine::RangeResult& result);
    // Returns the bytes of the keys and values that it has sent.
    std::size_t answer_page(const Requester& requester, const wire::RangeRequest& request,
                            machine::RangeResult result);
    void answer(const Requester& requester, const wire::RangeRequest& request,
                const machine::RangeResult& result);

    machine::Machine& machine_;
    const TimeLeft& time_left_;
    Answers& answers_;
    std::uint64_t keys_per_part_;
    const std::uint64_t& reply_bytes_max_;  // Changes with the memory budget.
    std::list<Read> reads_;
    Instant next_hold_check_{};
};

}  // namespace kvbus::node
