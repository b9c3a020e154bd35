#include "sim/claimant.h"

#include "client/operations.h"
#include "machine/line.h"

namespace kvbus::sim {
namespace {

constexpr std::uint64_t first_claimant_lease = 2'000'000'000;  // above those of the candidates

std::string claimed_lock() {
    return std::string(lines_family) + "0";
}

// With the results that a claim reads, and any removal that took place.
TxnResult result_of_txn(Revision revision, const machine::TxnAnswer& answer) {
    TxnResult result{.revision = revision, .succeeded = answer.succeeded};
    for (const machine::Answer& part : answer.answers) {
        if (const auto* nested = std::get_if<machine::TxnAnswer>(&part.body))
            return result_of_txn(revision, *nested);
        if (const auto* range = std::get_if<machine::RangeAnswer>(&part.body))
            result.results.push_back({GetResult{.kvs = range->kvs}});
        if (const auto* removal = std::get_if<machine::DeleteAnswer>(&part.body);
            removal && removal->deleted > 0)
            result.results.push_back({RemoveResult{}});
    }
    return result;
}

}  // namespace

Claimant::Claimant(std::uint64_t number, Cluster& cluster)
    : cluster_(cluster),
      random_(stream(cluster.plan().seed, Use::claimant, number)),
      lease_{first_claimant_lease + number},
      patience_(std::chrono::microseconds{2 * cluster.plan().election_us} + std::chrono::milliseconds{500}) {}

void Claimant::start() {
    cluster_.agenda().after(up_to(patience_), [this] { next_call(); });
}

// The call before it is given up, unless it has ended. The lease is granted again whenever it has expired.
void Claimant::next_call() {
    if (cluster_.is_mended()) return;
    const std::chrono::milliseconds ttl{cluster_.plan().ttl_us_max / 1000};
    send_now(machine::LeaseGrant{lease_, ttl}, [](const wire::Reply&) {});
    if (random_.chance(0.3)) {
        unlock(++open_call_);
    } else {
        lock(++open_call_, std::make_shared<client::Claim>(claimed_lock(), lease_, std::nullopt));
    }
    start();
}

void Claimant::lock(CallNumber call, const std::shared_ptr<client::Claim>& claim) {
    if (call != open_call_) {
        if (claim->is_made()) remove(0, claim->withdrawal());
    } else if (!claim->is_made()) {
        send(claim->attempt(), [this, call, claim](const TxnResult& result) {
            claim->note(result);
            lock(call, claim);
        });
    } else {
        send(claim->confirmation(), [this, call, claim](const TxnResult& result) {
            if (!result.succeeded || call != open_call_) return lock(call, claim);
            last_success_[claim->token()] = call;
            check(claim->token());
        });
    }
}

void Claimant::unlock(CallNumber call) {
    send({.success = {{TxnGet{machine::place_in_line(claimed_lock(), lease_)}}}},
         [this, call](const TxnResult& result) {
             if (call != open_call_) return;
             for (const KeyValue& found : std::get<GetResult>(result.results.at(0).body).kvs)
                 remove(call, client::release_of(found.key, found.mod_revision));
         });
}

void Claimant::remove(CallNumber unlock, const Txn& removal) {
    send(removal, [this, unlock](const TxnResult& result) {
        if (result.results.empty()) return;
        const std::string key = machine::place_in_line(claimed_lock(), lease_);
        const machine::RangeQuery before{.key = key, .revision = Revision{result.revision.value - 1}};
        for (const KeyValue& removed : cluster_.checker().committed().reference().range_ever(before).kvs) {
            removed_by_[removed.create_revision] = unlock;
            check(removed.create_revision);
        }
    });
}

void Claimant::check(Revision token) const {
    if (!last_success_.contains(token) || !removed_by_.contains(token)) return;
    if (removed_by_.at(token) > last_success_.at(token)) return;
    throw scenario::Violation("the holder of a lock has lost its key with token " +
                              std::to_string(token.value) + " to a call that was given up");
}

void Claimant::send(const Txn& txn, const std::function<void(const TxnResult&)>& on_success) {
    cluster_.agenda().after(up_to(random_.chance(0.3) ? patience_ : patience_ / 20), [this, txn, on_success] {
        send_now(client::txn_of(txn), [on_success](const wire::Reply& reply) {
            if (const auto* outcome = std::get_if<machine::Outcome>(&reply.body))
                on_success(
                    result_of_txn(outcome->revision, std::get<machine::TxnAnswer>(outcome->answer->body)));
        });
    });
}

void Claimant::send_now(const machine::Change& change, const Candidate::Then& then) {
    if (cluster_.is_mended()) return;
    const Plan& plan = cluster_.plan();
    cluster_.clients()[random_.below(plan.clients)]->call_once(
        machine::without_session(change), std::chrono::microseconds{plan.call_timeout_us}, {}, then);
}

Duration Claimant::up_to(Duration longest) {
    return Duration{random_.below(static_cast<std::uint64_t>(longest.count()))};
}

}  // namespace kvbus::sim
