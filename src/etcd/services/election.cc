// The services Lock and Election, on the lock queues of kvbus, which have etcd's keys.
#include <chrono>
#include <utility>

#include "etcd/services/services.h"
#include "etcd/services/translation.h"
#include "machine/line.h"

namespace kvbus::etcd {
namespace {

constexpr std::chrono::seconds default_lease{60};
constexpr std::chrono::seconds campaign_round{30};

// Waits to be the first of a queue, for as long as the client does.
class Candidate final : public Handler {
  public:
    Candidate(Call& call, bool is_lock) : call_(call), is_lock_(is_lock) {}

    void request(Message& message) override {
        request_ = std::move(static_cast<pb::Campaign&>(message));
        if (request_.lease() != 0) return is_lock_ ? campaign() : update_value();
        call_.client().grant_lease_async(default_lease, {},
                                         call_.on_result([this](Result<LeaseResult>& granted) {
                                             if (!granted) return call_.fail(granted.error());
                                             request_.set_lease(signed_of(granted->lease));
                                             campaign();
                                         }));
    }

    // Not when the server stops: the client then asks another one, for the same place.
    void abandoned() override { give_up_place(); }

  private:
    // A second campaign with the same lease keeps its place, and takes the new value.
    void update_value() {
        const std::string key = machine::place_in_line(request_.name(), lease_id_of(request_.lease()));
        const Txn txn{.compares = {value_of(key, Relation::not_equal, request_.value())},
                      .success = {{TxnPut{key, request_.value(), {.ignore_lease = true}}}}};
        call_.client().txn_async(txn, call_.on_result([this](Result<TxnResult>& updated) {
            updated ? campaign() : call_.fail(updated.error());
        }));
    }

    void campaign() {
        call_.client().campaign_async(request_.name(), lease_id_of(request_.lease()), request_.value(),
                                      campaign_round,
                                      call_.on_result([this](Result<Candidacy>& first) { answered(first); }));
    }

    void answered(const Result<Candidacy>& first) {
        has_waited_ = has_waited_ || (!first && first.error().code == Code::not_first);
        if (!first && first.error().code == Code::not_first) return campaign();
        if (!first) {
            // A campaign that was refused may be the repeat of one that holds the lock.
            if (has_waited_ || first.error().code == Code::outcome_unknown) give_up_place();
            return call_.fail(first.error());
        }
        if (is_lock_) {
            auto reply = reply_at<pb::LockReply>(first->header.revision);
            reply.set_key(first->key);
            return call_.answer(reply);
        }
        auto reply = reply_at<pb::CampaignReply>(first->header.revision);
        pb::LeaderKey& leader = *reply.mutable_leader();
        leader.set_name(request_.name());
        leader.set_key(first->key);
        leader.set_rev(signed_of(first->token));
        leader.set_lease(request_.lease());
        call_.answer(reply);
    }

    // Else the client would come to hold a lock of which it knows nothing. The lease ends what this misses.
    void give_up_place() {
        if (request_.lease() == 0) return;
        call_.client().remove_async(machine::place_in_line(request_.name(), lease_id_of(request_.lease())),
                                    {}, [](const auto&) {});
    }

    Call& call_;
    bool is_lock_;
    bool has_waited_ = false;
    pb::Campaign request_;
};

Txn while_leading(const pb::LeaderKey& leader, TxnOperation operation) {
    return {.compares = {create_revision_of(leader.key(), Relation::equal,
                                            static_cast<std::uint64_t>(leader.rev()))},
            .success = {std::move(operation)}};
}

}  // namespace

std::unique_ptr<Handler> open_lock(Call& call) {
    return std::make_unique<Candidate>(call, true);
}

std::unique_ptr<Handler> open_campaign(Call& call) {
    return std::make_unique<Candidate>(call, false);
}

void unlock(Call& call, pb::Delete& request) {
    if (request.key().empty()) return call.finish(errors::no_key);
    call.client().remove_async(request.key(), {}, call.answer_with([](const RemoveResult& removed) {
        return reply_at<pb::Done>(removed.revision);
    }));
}

void proclaim(Call& call, pb::Proclaim& request) {
    if (!request.has_leader()) return call.finish(errors::no_leader_key);
    const pb::LeaderKey& leader = request.leader();
    if (leader.key().empty() || leader.rev() == 0) return call.finish(errors::election_not_leader);
    const Txn txn = while_leading(leader, {TxnPut{leader.key(), request.value(), {.ignore_lease = true}}});
    call.client().txn_async(txn, call.on_result([&call](Result<TxnResult>& result) {
        if (!result) return call.fail(result.error());
        result->succeeded ? call.answer(reply_at<pb::Done>(result->revision))
                          : call.finish(errors::election_not_leader);
    }));
}

void resign(Call& call, pb::Proclaim& request) {
    if (!request.has_leader()) return call.finish(errors::no_leader_key);
    if (request.leader().key().empty()) return call.finish(errors::no_key);
    call.client().txn_async(
        while_leading(request.leader(), {TxnRemove{request.leader().key()}}),
        call.answer_with([](const TxnResult& result) { return reply_at<pb::Done>(result.revision); }));
}

void election_leader(Call& call, pb::Campaign& request) {
    const machine::LineRange line = machine::range_of_line(request.name());
    const GetOptions first{.range_end = line.range_end,
                           .limit = 1,
                           .sort_order = SortOrder::ascend,
                           .sort_target = SortTarget::create_revision};
    call.client().get_async(line.key, first, call.on_result([&call](Result<GetResult>& result) {
        if (!result) return call.fail(result.error());
        if (result->kvs.empty()) return call.finish(errors::election_no_leader);
        auto reply = reply_at<pb::LeaderReply>(result->header.revision);
        *reply.mutable_kv() = message_of(result->kvs.front());
        call.answer(reply);
    }));
}

}  // namespace kvbus::etcd
