#include "client/callbacks.h"

#include "base/check.h"
#include "client/operations.h"

namespace kvbus::client {
namespace {

PutResult result_for(const Client::OnPut&, wire::Reply& reply) {
    return put_result(reply.head.header, std::get<machine::Outcome>(reply.body));
}
DeleteResult result_for(const Client::OnDelete&, wire::Reply& reply) {
    return remove_result(reply.head.header, std::get<machine::Outcome>(reply.body));
}
AppendResult result_for(const Client::OnAppend&, wire::Reply& reply) {
    return append_result(reply.head.header, std::get<machine::Outcome>(reply.body));
}
IncrementResult result_for(const Client::OnIncrement&, wire::Reply& reply) {
    return increment_result(reply.head.header, std::get<machine::Outcome>(reply.body));
}
TxnResult result_for(const Client::OnTxn&, wire::Reply& reply) {
    return txn_result(reply.head.header, std::get<machine::Outcome>(reply.body));
}
LeaseResult result_for(const Client::OnLease&, wire::Reply& reply) {
    return lease_result(reply.head.header, std::get<machine::Outcome>(reply.body));
}
Done result_for(const Client::OnDone&, wire::Reply& reply) {
    return {reply.head.header, std::get<machine::Outcome>(reply.body).revision};
}
GetResult result_for(const Client::OnGet&, wire::Reply& reply) {
    return get_result(reply.head.header, std::move(std::get<machine::RangeAnswer>(reply.body)));
}
LeaseStatus result_for(const Client::OnLeaseStatus&, wire::Reply& reply) {
    auto& status = std::get<wire::LeaseStatusReply>(reply.body);
    return {reply.head.header, status.lease, status.granted, status.left, std::move(status.keys)};
}
LeaseList result_for(const Client::OnLeases&, wire::Reply& reply) {
    return {reply.head.header, std::move(std::get<std::vector<LeaseId>>(reply.body))};
}
WatchAnswer result_for(const OnWatchAnswer&, wire::Reply& reply) {
    return {reply.head.header, std::move(std::get<wire::WatchReply>(reply.body))};
}
Candidacy result_for(const Client::OnCampaign&, wire::Reply& reply) {
    return candidacy(reply.head.header, std::get<machine::Outcome>(reply.body));
}
MemberList result_for(const Client::OnMembers&, wire::Reply& reply) {
    return {reply.head.header, std::move(std::get<wire::MembersReply>(reply.body).members)};
}
SnapshotTaken result_for(const Client::OnSnapshot&, wire::Reply& reply) {
    auto& taken = std::get<wire::SnapshotReply>(reply.body);
    return {reply.head.header, taken.at_least.value, std::move(taken.manifest)};
}
SnapshotChunk result_for(const Client::OnSnapshotChunk&, wire::Reply& reply) {
    auto& chunk = std::get<wire::SnapshotChunkReply>(reply.body);
    return {reply.head.header, chunk.found, std::move(chunk.bytes), chunk.hash};
}

EndpointStatus result_for(const Client::OnStatus&, wire::Reply& reply) {
    auto& status = std::get<EndpointStatus>(reply.body);
    status.header = reply.head.header;
    return std::move(status);
}

}  // namespace

void deliver(Callback callback, Error error) {
    std::visit([&](auto& call) { call(std::move(error)); }, callback);
}

void deliver(Callback callback, wire::Reply reply) {
    if (Error* error = std::get_if<Error>(&reply.body))
        return deliver(std::move(callback), std::move(*error));
    std::visit([&](auto& call) { call(result_for(call, reply)); }, callback);
}

}  // namespace kvbus::client
