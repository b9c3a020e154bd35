#include "client/callbacks.h"

#include "base/overloaded.h"

namespace kvbus::client {
namespace {

// --- from the machine's answers, in a transaction or alone ---

struct Origin {
    const Header& header;
    Revision revision;  // in a transaction: the transaction's
};

PutResult result(const Origin& origin, machine::PutAnswer answer) {
    PutResult result{origin.header, origin.revision};
    if (!answer.previous.empty()) result.previous = std::move(answer.previous.front());
    return result;
}
RemoveResult result(const Origin& origin, machine::DeleteAnswer answer) {
    return {origin.header, origin.revision, answer.deleted, std::move(answer.previous)};
}
AppendResult result(const Origin& origin, const machine::AppendAnswer& answer) {
    return {origin.header, origin.revision, answer.bytes};
}
IncrementResult result(const Origin& origin, const machine::IncrementAnswer& answer) {
    return {origin.header, origin.revision, answer.value};
}
GetResult result(const Origin& origin, machine::RangeAnswer answer) {
    return {origin.header, std::move(answer.kvs), answer.count, answer.more};
}
TxnResult result(const Origin& origin, const machine::TxnAnswer& answer) {
    TxnResult txn{origin.header, origin.revision, answer.succeeded, {}};
    for (const machine::Answer& one : answer.answers) {
        std::visit(Overloaded{[](const machine::LeaseAnswer&) {}, [](const machine::CampaignAnswer&) {},
                              [&](const auto& body) { txn.results.push_back({result(origin, body)}); }},
                   one.body);
    }
    return txn;
}

// --- from a reply, for each type of callback ---

Origin origin_of(const wire::Reply& reply) {
    return {reply.head.header, std::get<machine::Outcome>(reply.body).revision};
}
// Empty when the write has none, as a put without prev_kv.
template <class Answer>
Answer answer_in(const wire::Reply& reply) {
    const auto& answer = std::get<machine::Outcome>(reply.body).answer;
    const Answer* found = answer ? std::get_if<Answer>(&answer->body) : nullptr;
    return found == nullptr ? Answer{} : *found;
}

PutResult result_for(const Client::OnPut&, wire::Reply& reply) {
    return result(origin_of(reply), answer_in<machine::PutAnswer>(reply));
}
AppendResult result_for(const Client::OnAppend&, wire::Reply& reply) {
    return result(origin_of(reply), answer_in<machine::AppendAnswer>(reply));
}
IncrementResult result_for(const Client::OnIncrement&, wire::Reply& reply) {
    return result(origin_of(reply), answer_in<machine::IncrementAnswer>(reply));
}
TxnResult result_for(const Client::OnTxn&, wire::Reply& reply) {
    return result(origin_of(reply), answer_in<machine::TxnAnswer>(reply));
}
RemoveResult result_for(const Client::OnRemove&, wire::Reply& reply) {
    auto answer = answer_in<machine::DeleteAnswer>(reply);
    answer.deleted = std::get<machine::Outcome>(reply.body).deleted;
    return result(origin_of(reply), std::move(answer));
}
LeaseResult result_for(const Client::OnLease&, wire::Reply& reply) {
    const auto answer = answer_in<machine::LeaseAnswer>(reply);
    return {reply.head.header, answer.lease, answer.ttl};
}
Done result_for(const Client::OnDone&, wire::Reply& reply) {
    return {reply.head.header, std::get<machine::Outcome>(reply.body).revision};
}
GetResult result_for(const Client::OnGet&, wire::Reply& reply) {
    return result({reply.head.header, {}}, std::move(std::get<machine::RangeAnswer>(reply.body)));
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
    auto answer = answer_in<machine::CampaignAnswer>(reply);
    return {reply.head.header, std::move(answer.key), answer.token};
}
MemberList result_for(const Client::OnMembers&, wire::Reply& reply) {
    return {reply.head.header, std::move(std::get<wire::MembersReply>(reply.body).members)};
}
Roster result_for(const OnRoster&, wire::Reply& reply) {
    Roster roster{result_for(Client::OnMembers{}, reply)};
    for (Member& witness : std::get<wire::MembersReply>(reply.body).witnesses) {
        roster.witnesses.push_back(witness.id);
        roster.members.push_back(std::move(witness));
    }
    return roster;
}
SnapshotTaken result_for(const Client::OnSnapshot&, wire::Reply& reply) {
    auto& taken = std::get<wire::SnapshotReply>(reply.body);
    return {reply.head.header, taken.at_least.value, std::move(taken.manifest)};
}
SnapshotChunk result_for(const Client::OnSnapshotChunk&, wire::Reply& reply) {
    auto& chunk = std::get<wire::SnapshotChunkReply>(reply.body);
    return {reply.head.header, chunk.found, std::move(chunk.bytes), chunk.hash};
}

wire::LoginReply result_for(const OnLogin&, wire::Reply& reply) {
    return std::move(std::get<wire::LoginReply>(reply.body));
}

// All other bodies are the result already, but for its header.
template <class Body>
Body result_for(const std::function<void(Result<Body>)>&, wire::Reply& reply) {
    auto& body = std::get<Body>(reply.body);
    body.header = reply.head.header;
    return std::move(body);
}

EndpointStatus result_for(const Client::OnStatus&, wire::Reply& reply) {
    return result_for(OnNodeStatus{}, reply);
}

}  // namespace

void deliver(Callback callback, Error error) {
    std::visit([&](auto& call) { call(std::move(error)); }, callback);
}

void deliver(Callback callback, wire::Reply&& reply) {
    if (Error* error = std::get_if<Error>(&reply.body))
        return deliver(std::move(callback), std::move(*error));
    std::visit([&](auto& call) { call(result_for(call, reply)); }, callback);
}

}  // namespace kvbus::client
