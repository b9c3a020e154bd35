// etcd's messages about keys as operations of kvbus, and their results as replies. Pure; keys and values are
// moved where the argument is not const.
#pragma once

#include <cstdint>
#include <optional>

#include <kvbus/auth.h>
#include <kvbus/operations.h>
#include <kvbus/watch.h>

#include "etcd/etcd.pb.h"
#include "etcd/http/status.h"

namespace kvbus::etcd {

// etcd's numbers have a sign. A revision that is not positive is none; an id keeps its bits.
[[nodiscard]] Revision revision_of(std::int64_t number);
[[nodiscard]] LeaseId lease_id_of(std::int64_t number);
template <class Tag>
[[nodiscard]] std::int64_t signed_of(Strong<Tag> number) {
    return static_cast<std::int64_t>(number.value);
}

// Each overload returns the error with which etcd refuses the request regardless of its state.
[[nodiscard]] std::optional<Status> validate(const pb::Range& request);
[[nodiscard]] std::optional<Status> validate(const pb::Put& request);
[[nodiscard]] std::optional<Status> validate(const pb::Delete& request);
[[nodiscard]] std::optional<Status> validate(const pb::Txn& request);

// Translations of requests that have passed validate().
[[nodiscard]] GetOptions options_of(const pb::Range& request);
[[nodiscard]] PutOptions options_of(const pb::Put& request);
[[nodiscard]] RemoveOptions options_of(const pb::Delete& request);
[[nodiscard]] Txn txn_of(pb::Txn& request);

// Returns the store's revision when the transaction began.
[[nodiscard]] Revision revision_before(const TxnResult& result);

// The headers of these replies have only the revision.
[[nodiscard]] pb::KeyValue message_of(KeyValue& kv);
[[nodiscard]] pb::Permission message_of(const Permission& permission);
[[nodiscard]] pb::RangeReply reply_of(GetResult& result);
[[nodiscard]] pb::PutReply reply_of(PutResult& result);
[[nodiscard]] pb::DeleteReply reply_of(RemoveResult& result);
[[nodiscard]] pb::TxnReply reply_of(TxnResult& result);

// An event is encoded once for all watches that get it.
struct EncodedEvent {
    Revision revision;
    std::string field;  // Includes tag and length, so that events can be concatenated.
};
[[nodiscard]] std::vector<EncodedEvent> encode_events(const std::vector<WatchEvent>& events);
[[nodiscard]] std::string json_element_of(const EncodedEvent& event);  // Begins with a comma.

template <class Reply>
[[nodiscard]] Reply reply_at(Revision revision) {
    Reply reply;
    reply.mutable_header()->set_revision(signed_of(revision));
    return reply;
}

// Translates a result of which the client gets only the revision.
constexpr auto as_done = [](const auto& result) { return reply_at<pb::Done>(result.revision); };

}  // namespace kvbus::etcd
