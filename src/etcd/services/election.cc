// The services Lock and Election, on the lock queues of kvbus, which have etcd's keys.
#include <chrono>
#include <utility>

#include "client/extensions.h"
#include "etcd/services/services.h"
#include "etcd/services/translation.h"
#include "machine/line.h"

namespace kvbus::etcd {
namespace {

constexpr std::chrono::seconds default_lease{60};
constexpr std::chrono::seconds campaign_round{30};
// The longest timeout of a write. A claim can be withdrawn only once its result is known.
constexpr std::chrono::minutes claim_timeout{1};

// Keeps a client that has left from acquiring the lock. If this fails, the lease's expiry removes the claim.
void withdraw(Call& call, const std::shared_ptr<const client::Claim>& claim) {
    if (!claim || !claim->is_made()) return;
    // Thousands of callers may leave at once, which is more than the client library takes.
    auto done = [call = call.shared_from_this(), claim](const Result<TxnResult>& result) {
        if (!result && result.error().code == Code::overloaded)
            call->gateway().retries.emplace_back([call, claim] { withdraw(*call, claim); });
    };
    client::txn_async(call.caller().lasting_client(), claim->withdrawal(), claim_timeout,
                      call.gateway().tasks.on_loop(std::move(done)));
}

// Waits to be the first of a queue, for as long as the client does.
class Candidate final : public Handler {
  public:
    Candidate(Call& call, bool is_lock) : call_(call), is_lock_(is_lock) {}

    void request(Message& message) override {
        request_ = std::move(static_cast<pb::Campaign&>(message));
        if (request_.lease() != 0) return begin();
        auto use = [this](Result<LeaseResult>& granted) {
            if (!granted) return call_.fail(granted.error());
            request_.set_lease(signed_of(granted->lease));
            begin();
        };
        call_.client().grant_lease_async(default_lease, {}, call_.on_result(use));
    }

    // A shutdown does not call this, so the client keeps its place when it retries at another member.
    void abandoned() override { withdraw(call_, claim_); }

  private:
    // A second campaign with the same lease keeps its place, and takes the new value.
    void begin() {
        std::optional<std::string> value;
        if (!is_lock_) value = std::move(*request_.mutable_value());
        claim_ =
            std::make_shared<client::Claim>(request_.name(), lease_id_of(request_.lease()), std::move(value));
        if (const Result<void> valid = claim_->validate(); !valid) return call_.fail(valid.error());
        claim_key();
    }

    // The result is needed even if the call has ended meanwhile, and this handler with it.
    void claim_key() {
        if (call_.may_be_overdue()) return call_.finish(errors::timed_out);
        auto done = [this, call = call_.shared_from_this(), claim = claim_](const Result<TxnResult>& result) {
            if (result) claim->note(*result);
            if (call->is_open()) return attempted(result);
            if (!call->gateway().is_stopping) withdraw(*call, claim);
        };
        client::txn_async(call_.caller().lasting_client(), claim_->attempt(), claim_timeout,
                          call_.gateway().tasks.on_loop(std::move(done)));
    }

    // An attempt with an unknown outcome may still take the lock, so the call then outlasts the outage.
    void attempted(const Result<TxnResult>& result) {
        if (!result) {
            const Category category = category_of(result.error().code);
            may_have_claimed_ |= category == Category::outcome_unknown;
            const bool is_outage = category == Category::outcome_unknown || category == Category::unavailable;
            if (may_have_claimed_ && is_outage) return claim_key();
            return fail(result.error());
        }
        call_.gateway().cluster.note(result->header);
        if (!claim_->is_made()) return claim_key();
        wait();
    }

    void wait() {
        client::wait_async(call_.client(), *claim_, campaign_round,
                           call_.on_result([this](const Result<Candidacy>& first) {
                               if (first) return confirm();
                               if (first.error().code == Code::not_first) return wait();
                               fail(first.error());
                           }));
    }

    void confirm() {
        call_.client().txn_async(
            claim_->confirmation(), call_.on_result([this](const Result<TxnResult>& read) {
                if (!read) return fail(read.error());
                if (!read->succeeded)
                    return fail({Code::place_lost, "the key " + claim_->key() + " is gone"});
                answer(read->revision);
            }));
    }

    void answer(Revision revision) {
        if (is_lock_) {
            auto reply = reply_at<pb::LockReply>(revision);
            reply.set_key(claim_->key());
            return call_.answer(reply);
        }
        auto reply = reply_at<pb::CampaignReply>(revision);
        pb::LeaderKey& leader = *reply.mutable_leader();
        leader.set_name(request_.name());
        leader.set_key(claim_->key());
        leader.set_rev(signed_of(claim_->token()));
        leader.set_lease(request_.lease());
        call_.answer(reply);
    }

    void fail(const Error& error) {
        withdraw(call_, claim_);
        call_.fail(error);
    }

    Call& call_;
    bool is_lock_;
    bool may_have_claimed_ = false;
    pb::Campaign request_;
    std::shared_ptr<client::Claim> claim_;
};

// As in etcd, a user who may write the key but not read it can break the lock.
void remove_unread(Call& call, const std::string& key) {
    call.client().txn_async({.success = {{TxnRemove{key}}}}, call.answer_with(as_done));
}

// Removes the key as a read finds it during the call, so that a late removal spares the claim of a later
// call. Without a token, the key may have any create revision.
void release(Call& call, const std::string& key, std::optional<Revision> token) {
    call.client().get_async(
        key, {.keys_only = true}, call.on_result([&call, key, token](const Result<GetResult>& read) {
            if (call.may_be_overdue()) return call.finish(errors::timed_out);
            if (!read && !token && read.error().code == Code::permission_denied)
                return remove_unread(call, key);
            if (!read) return call.fail(read.error());
            // A removal that can match no key is sent all the same, since it checks the permission to write.
            const bool is_held =
                !read->kvs.empty() && (!token || read->kvs.front().create_revision == *token);
            const KeyValue found = is_held ? read->kvs.front() : KeyValue{};
            auto done = [&call, key, created = found.create_revision](const Result<TxnResult>& removal) {
                if (!removal) return call.fail(removal.error());
                if (!removal->succeeded && created) return release(call, key, created);
                call.answer(reply_at<pb::Done>(removal->revision));
            };
            call.client().txn_async(client::release_of(key, found.mod_revision),
                                    call.on_result(std::move(done)));
        }));
}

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
    release(call, request.key(), std::nullopt);
}

void proclaim(Call& call, pb::Proclaim& request) {
    if (!request.has_leader()) return call.finish(errors::no_leader_key);
    const pb::LeaderKey& leader = request.leader();
    if (leader.key().empty() || leader.rev() == 0) return call.finish(errors::election_not_leader);
    const Txn txn = while_leading(leader, {TxnPut{leader.key(), request.value(), {.ignore_lease = true}}});
    call.client().txn_async(txn, call.on_result([&call](Result<TxnResult>& result) {
        if (!result) return call.fail(result.error());
        if (!result->succeeded) return call.finish(errors::election_not_leader);
        call.answer(reply_at<pb::Done>(result->revision));
    }));
}

void resign(Call& call, pb::Proclaim& request) {
    if (!request.has_leader()) return call.finish(errors::no_leader_key);
    if (request.leader().key().empty()) return call.finish(errors::no_key);
    release(call, request.leader().key(), Revision{static_cast<std::uint64_t>(request.leader().rev())});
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
