// Reads the records that belong into a reply, and encodes them. Runs on a worker, and blocks.
#pragma once

#include <optional>
#include <string>

#include "etcd/etcd.pb.h"
#include "etcd/ranges/range_reader.h"

namespace kvbus::etcd {

// Returns a transaction with the same writes, comparisons and counts, whose reply has no records.
[[nodiscard]] Txn without_records(Txn txn);

// Each appends the elements of a reply's repeated field to `reader.reply`, and leaves the list open.
[[nodiscard]] OrStatus<RangeSummary> add_range_records(const RangeReader& reader, const std::string& key,
                                                       const GetOptions& options);
[[nodiscard]] OrStatus<RangeSummary> add_deleted_records(const RangeReader& reader, const std::string& key,
                                                         const RemoveOptions& options);
// `bare` is the reply to without_records(txn). The reader's view follows the writes.
[[nodiscard]] std::optional<Status> add_responses(RangeReader& reader, const Txn& txn,
                                                  const pb::TxnReply& bare);

template <class Value>
[[nodiscard]] std::optional<Status> failure_of(const OrStatus<Value>& outcome) {
    const Status* failure = std::get_if<Status>(&outcome);
    return failure != nullptr ? std::optional(*failure) : std::nullopt;
}

}  // namespace kvbus::etcd
