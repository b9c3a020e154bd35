// Reads a range of any size from the nodes, and delivers its records in pages. Runs on a worker, and blocks.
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

constexpr std::uint64_t first_page_keys = 8;  // The first page is small, since record sizes are unknown.

// The store as an operation sees it. A transaction writes no key twice, so in its middle each key is either
// as before the transaction or as after it.
struct StoreView {
    Revision before{};  // 0 means the current revision.
    Revision after{};
    std::vector<machine::KeySpan> written{};  // Earlier operations have written these keys.
    Revision revision_min{};                  // A read of the current revision must not be older.
};

struct RangeReader {
    using Sink = std::function<std::optional<Status>(std::span<KeyValue>)>;  // It may move the records.

    const Caller& caller;
    LargeReply& reply;  // It is charged for records that wait to be sorted.
    StoreView view{};

    // The summary's count is valid only while nothing is written in the view.
    [[nodiscard]] OrStatus<RangeSummary> read(const std::string& key, const GetOptions& options,
                                              const Sink& sink) const;
};

}  // namespace kvbus::etcd
