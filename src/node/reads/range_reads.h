// Reads of keys and ranges that may be answered now. A large one is read, sorted and encoded in parts, at the
// revision at which it began. Large reads take turns, one part in each turn. Owned by the loop thread.
//
// When that revision is compacted meanwhile, the read begins again and ends within one turn. So a read of the
// present never fails as compacted.
#pragma once

#include <cstddef>
#include <cstdint>
#include <list>
#include <memory>
#include <string>

#include "machine/key_span.h"
#include "machine/machine.h"
#include "machine/range_scan.h"
#include "node/answers.h"
#include "node/reads/time_left.h"

namespace kvbus::node {

class RangeReads {
  public:
    static constexpr std::uint64_t bytes_per_key = 256;  // of a reply, that cost as much as visiting a key

    RangeReads(const machine::Machine& machine, const TimeLeft& time_left, Answers& answers,
               std::uint64_t keys_per_part, const std::uint64_t& reply_bytes_max)
        : machine_(machine),
          time_left_(time_left),
          answers_(answers),
          keys_per_part_(keys_per_part),
          reply_bytes_max_(reply_bytes_max) {}

    // Answers, or does the first part. Returns the bytes of a range's records that were sent.
    std::size_t serve(const Asker& asker, Instant deadline, const wire::RangeRequest& request);
    void advance(Instant now);

    void on_map_replaced();
    void refuse_all(const Error& why);

    [[nodiscard]] bool empty() const { return reads_.empty(); }
    [[nodiscard]] bool is_full() const {
        return reads_.size() >= reads_max;
    }  // no further range may be served

  private:
    static constexpr std::size_t reads_max = 4;  // each may hold a reply of the largest size

    struct Read {
        Asker asker;
        Instant deadline;
        wire::ReplyHead head;  // names the map's revision at the start, from which the client may watch
        machine::OwnedSpan span;
        wire::RangeRequest request;                  // views `span`
        std::unique_ptr<machine::RangeScan> scan{};  // none: the map was replaced, or its values have moved
        std::string reply{};
        std::size_t encoded = 0;  // records in `reply`
    };
    // Both are true when the read is answered.
    bool do_part(Read& read, Instant now);
    bool encode_part(Read& read);
    [[nodiscard]] bool refuse_if_too_large(const Asker& asker, const machine::RangeQuery& query,
                                           const machine::RangeResult& result);
    void answer(const Asker& asker, const wire::RangeRequest& request, const machine::RangeResult& result);

    const machine::Machine& machine_;
    const TimeLeft& time_left_;
    Answers& answers_;
    std::uint64_t keys_per_part_;
    const std::uint64_t& reply_bytes_max_;  // follows the memory budget
    std::list<Read> reads_;
};

}  // namespace kvbus::node
