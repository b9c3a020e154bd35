// Reads a range of any size from the nodes, and hands its records over in parts. Runs on a worker, and
// blocks.
#pragma once

#include <functional>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "client/paging/pager.h"
#include "etcd/replies/large_reply.h"
#include "etcd/rpc/call.h"
#include "machine/key_span.h"

namespace kvbus::etcd {

using client::RangeSummary;

constexpr std::uint64_t first_page_keys = 8;  // few, since their size is not known yet

// The store as an operation sees it. A transaction writes no key twice, so in its middle each key is either
// as before the transaction or as after it.
struct StoreView {
    Revision before{};  // none: the present
    Revision after{};
    std::vector<machine::KeySpan> written{};  // by the operations so far
    Revision told{};                          // the present is not older
};

struct RangeReader {
    using Sink = std::function<std::optional<Status>(std::span<KeyValue>)>;  // may move the records

    const Caller& caller;
    LargeReply& reply;  // is charged for records that wait to be sorted
    StoreView view{};

    // The summary's count is valid only while nothing is written in the view.
    [[nodiscard]] OrStatus<RangeSummary> read(const std::string& key, const GetOptions& options,
                                              const Sink& sink) const;
};

}  // namespace kvbus::etcd
