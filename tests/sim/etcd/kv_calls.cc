// Calls of the services KV and Lease, whose replies are compared with the committed history.
#include <algorithm>
#include <deque>
#include <functional>
#include <utility>

#include "sim/etcd/client_call.h"

namespace kvbus::sim {
namespace {

template <class Reply>
class UnaryCall final : public ClientCall {
  public:
    UnaryCall(EtcdClients& clients, EtcdConnection& connection, std::string_view method,
              const etcd::Message& request, std::function<void(const Reply&)> check)
        : ClientCall(clients, connection, method), method_(method), check_(std::move(check)) {
        send(request);
        close_requests();
    }

  private:
    void check_reply(std::string_view bytes) override {
        require(check_ != nullptr, "a call has two replies");
        std::exchange(check_, nullptr)(parse<Reply>(bytes));
        ++clients_.coverage[method_];
    }
    [[nodiscard]] bool may_succeed() const override { return check_ == nullptr; }

    std::string method_;
    std::function<void(const Reply&)> check_;
};

std::int64_t any_lease(EtcdClients& clients) {
    return static_cast<std::int64_t>(clients.random.between(900'001, 900'003));
}

class KeepAliveCall final : public ClientCall {
  public:
    KeepAliveCall(EtcdClients& clients, EtcdConnection& connection)
        : ClientCall(clients, connection, "Lease/LeaseKeepAlive") {}

    void act() override {
        pb::Lease request;
        request.set_id(any_lease(clients_));
        unanswered_.emplace_back(request.id(), clients_.cluster.agenda().now());
        send(request);
    }

    [[nodiscard]] bool settle(std::int64_t /*revision*/) override {
        close_requests();
        return has_ended();
    }

  private:
    void check_reply(std::string_view bytes) override {
        const auto reply = parse<pb::LeaseReply>(bytes);
        require(!unanswered_.empty() && unanswered_.front().first == reply.id(),
                "keep-alives are answered out of order");
        const Instant asked = unanswered_.front().second;
        unanswered_.pop_front();
        if (reply.ttl() == 0) return;
        const auto was_alive = [&](const Committed::LeaseLife& life) {
            return std::cmp_equal(life.lease.value, reply.id()) && life.ended >= asked;
        };
        require(std::ranges::any_of(clients_.cluster.checker().committed().lease_lives(), was_alive),
                "a lease was renewed after its end");
        ++clients_.coverage["renewal"];
    }
    [[nodiscard]] bool may_succeed() const override { return unanswered_.empty(); }

    std::deque<std::pair<std::int64_t, Instant>> unanswered_;
};

std::vector<KeyValue> records_at(const EtcdClients& clients, std::int64_t revision, std::string_view key,
                                 std::string_view range_end = {}) {
    const Revision at{static_cast<std::uint64_t>(revision)};
    return clients.history().range_ever({.key = key, .range_end = range_end, .revision = at}).kvs;
}

pb::Put unique_put(EtcdClients& clients, const std::string& key) {
    pb::Put put;
    put.set_key(key);
    put.set_value(std::to_string(clients.random.next()));
    return put;
}

void check_put(const EtcdClients& clients, const pb::Put& put, std::int64_t revision) {
    const auto is_it = [&](const oracle::Change& change) {
        return change.record.key == put.key() && change.record.value == put.value();
    };
    require(std::ranges::any_of(clients.changes_at(revision), is_it),
            "an acknowledged put is not at its revision");
}

}  // namespace

std::unique_ptr<ClientCall> make_put(EtcdClients& clients, EtcdConnection& connection) {
    const pb::Put request = unique_put(clients, clients.any_key());
    const auto check = [&clients, request](const pb::PutReply& reply) {
        check_put(clients, request, reply.header().revision());
    };
    return std::make_unique<UnaryCall<pb::PutReply>>(clients, connection, "KV/Put", request, check);
}

std::unique_ptr<ClientCall> make_delete(EtcdClients& clients, EtcdConnection& connection) {
    pb::Delete request;
    request.set_key(clients.any_key());
    if (clients.random.chance(0.3)) request.set_range_end("f");
    const auto check = [&clients, request, floor = clients.highest_revision](const pb::DeleteReply& reply) {
        const std::int64_t after = reply.header().revision(), before = after - (reply.deleted() > 0 ? 1 : 0);
        require(before >= floor && records_at(clients, after, request.key(), request.range_end()).empty() &&
                    std::ssize(records_at(clients, before, request.key(), request.range_end())) ==
                        reply.deleted(),
                "a delete differs from the history");
    };
    return std::make_unique<UnaryCall<pb::DeleteReply>>(clients, connection, "KV/DeleteRange", request,
                                                        check);
}

// Puts two keys if the first one exists.
std::unique_ptr<ClientCall> make_txn(EtcdClients& clients, EtcdConnection& connection) {
    const std::string key = clients.any_key();
    pb::Txn request;
    pb::Compare& exists = *request.add_compare();
    exists.set_key(key);
    exists.set_result(pb::Compare::GREATER);
    exists.set_version(0);
    for (const std::string& each : {key, key + "/twin"})
        *request.add_success()->mutable_request_put() = unique_put(clients, each);
    const auto check = [&clients, request, key, floor = clients.highest_revision](const pb::TxnReply& reply) {
        const std::int64_t before = reply.header().revision() - (reply.succeeded() ? 1 : 0);
        require(before >= floor && records_at(clients, before, key).empty() != reply.succeeded(),
                "a transaction took the wrong branch");
        if (!reply.succeeded()) return;
        for (const pb::Operation& each : request.success())
            check_put(clients, each.request_put(), reply.header().revision());
    };
    return std::make_unique<UnaryCall<pb::TxnReply>>(clients, connection, "KV/Txn", request, check);
}

std::unique_ptr<ClientCall> make_range(EtcdClients& clients, EtcdConnection& connection) {
    pb::Range request;
    request.set_key(clients.any_key());
    if (clients.random.chance(0.5)) request.set_range_end("f");
    request.set_serializable(clients.random.chance(0.3));
    const std::int64_t floor =
        request.serializable() ? connection.highest_revision : clients.highest_revision;
    const auto check = [&clients, request, floor](const pb::RangeReply& reply) {
        require(reply.header().revision() >= floor, "a read is stale");
        const auto records =
            records_at(clients, reply.header().revision(), request.key(), request.range_end());
        require(std::equal(reply.kvs().begin(), reply.kvs().end(), records.begin(), records.end(),
                           is_same_record),
                "a read differs from the history");
    };
    return std::make_unique<UnaryCall<pb::RangeReply>>(clients, connection, "KV/Range", request, check);
}

std::unique_ptr<ClientCall> make_grant(EtcdClients& clients, EtcdConnection& connection) {
    pb::Grant request;
    request.set_id(any_lease(clients));
    request.set_ttl(2);
    const auto check = [request](const pb::LeaseReply& reply) {
        require(reply.id() == request.id() && reply.ttl() >= request.ttl(),
                "a grant differs from its request");
    };
    return std::make_unique<UnaryCall<pb::LeaseReply>>(clients, connection, "Lease/LeaseGrant", request,
                                                       check);
}

std::unique_ptr<ClientCall> make_keep_alive(EtcdClients& clients, EtcdConnection& connection) {
    return std::make_unique<KeepAliveCall>(clients, connection);
}

}  // namespace kvbus::sim
