// The service Lease.
#include <algorithm>
#include <chrono>
#include <deque>
#include <optional>

#include "etcd/services/services.h"
#include "etcd/services/translation.h"
#include "wire/limits.h"

namespace kvbus::etcd {
namespace {

constexpr std::int64_t etcd_ttl_max = 9'000'000'000;  // seconds
constexpr std::size_t renewals_max = 256;             // One stream may have this many in flight.

std::int64_t seconds_of(std::chrono::milliseconds duration) {
    return std::chrono::floor<std::chrono::seconds>(duration).count();
}

pb::LeaseReply lease_reply(LeaseId lease, std::int64_t ttl) {
    pb::LeaseReply reply;
    reply.set_id(signed_of(lease));
    reply.set_ttl(ttl);
    return reply;
}

// Renews many leases at once, and answers in the order of the requests.
class KeepAliveStream final : public Handler {
  public:
    explicit KeepAliveStream(Call& call) : call_(call) {}

    void request(Message& message) override {
        const LeaseId lease = lease_id_of(static_cast<pb::Lease&>(message).id());
        const bool may_wait = pattern_.may_wait(call_.gateway().now(), renewals_.size());
        Renewal& renewal = renewals_.emplace_back(Renewal{lease, call_.gateway().now()});
        auto done =
            call_.on_result([this, &renewal](Result<LeaseResult>& result) { renewed(renewal, result); });
        if (!lease) return done(Result<LeaseResult>(Error{Code::lease_not_found}));
        // The revision is the leader's. This member must not send it before it can serve reads at it.
        auto without_revision = [done](Result<LeaseResult> result) mutable {
            if (result) result->header.revision = {};
            done(std::move(result));
        };
        call_.gateway().renewals.add(
            [&call = call_, lease, without_revision] {
                call.client().keep_alive_async(lease, without_revision);
            },
            !may_wait || !is_ready());
    }

    [[nodiscard]] bool is_ready() const override { return renewals_.size() < renewals_max; }

    // Clients renew after a third of the TTL. After another third without a leader, the lease is at risk, and
    // the client should try another member. It would take "no leader" for the end of its leases.
    void tick(Instant now) override {
        if (renewals_.empty()) return;
        const Duration waited =
            std::min(now - renewals_.front().asked, call_.gateway().cluster.time_without_leader(now));
        if (call_.gateway().cluster.is_in_election() && waited > shortest_ttl_ / 3)
            call_.finish(errors::timed_out);
    }

    void end_of_requests() override {
        has_all_requests_ = true;
        if (renewals_.empty()) call_.finish({});
    }

  private:
    struct Renewal {
        LeaseId lease;
        Instant asked;
        std::optional<std::int64_t> ttl{};  // The answer sets it; 0 means that the lease is gone.
    };

    void renewed(Renewal& renewal, const Result<LeaseResult>& result) {
        if (!result && result.error().code != Code::lease_not_found) return call_.fail(result.error());
        if (result) shortest_ttl_ = std::min<Duration>(shortest_ttl_, result->ttl);
        renewal.ttl = result ? seconds_of(result->ttl) : 0;
        for (; !renewals_.empty() && renewals_.front().ttl; renewals_.pop_front())
            call_.send(lease_reply(renewals_.front().lease, *renewals_.front().ttl));
        if (has_all_requests_ && renewals_.empty()) return call_.finish({});
        call_.take_requests();
    }

    Call& call_;
    std::deque<Renewal> renewals_;  // Callbacks rely on the stable addresses of a deque.
    RenewalPattern pattern_;
    Duration shortest_ttl_ = Duration::max();  // of the leases that this stream has renewed
    bool has_all_requests_ = false;
};

}  // namespace

void grant_lease(Call& call, pb::Grant& request) {
    if (request.ttl() > etcd_ttl_max) return call.finish(errors::ttl_too_large);
    // As in etcd, a lease outlasts an election.
    const auto ttl_min =
        std::chrono::ceil<std::chrono::seconds>(call.gateway().options.election_timeout * 3 / 2);
    const std::chrono::seconds ttl{std::clamp<std::int64_t>(
        request.ttl(), std::max<std::int64_t>(ttl_min.count(), 1), wire::limits::ttl_ms_max / 1000)};
    call.client().grant_lease_async(ttl, lease_id_of(request.id()),
                                    call.answer_with([](const LeaseResult& granted) {
                                        return lease_reply(granted.lease, seconds_of(granted.ttl));
                                    }));
}

void revoke_lease(Call& call, pb::Lease& request) {
    if (request.id() == 0) return call.caller().authorize([&call] { call.finish(errors::lease_not_found); });
    call.client().revoke_lease_async(lease_id_of(request.id()), call.answer_with(as_done));
}

void lease_time_to_live(Call& call, pb::Lease& request) {
    const LeaseId lease = lease_id_of(request.id());
    if (!lease) return call.caller().authorize([&call] { call.answer(lease_reply({}, -1)); });
    auto use = [&call, lease](Result<LeaseStatus>& status) {
        if (!status && status.error().code == Code::lease_not_found)
            return call.answer(lease_reply(lease, -1));
        if (!status) return call.fail(status.error());
        pb::LeaseReply reply = lease_reply(lease, seconds_of(status->left));
        reply.set_grantedttl(seconds_of(status->granted));
        for (std::string& key : status->keys)
            reply.add_keys(std::move(key));
        call.answer(reply);
    };
    call.client().lease_status_async(lease, request.keys(), call.on_result(use));
}

void list_leases(Call& call, pb::Empty& /*request*/) {
    call.client().leases_async(call.answer_with([](const LeaseList& list) {
        pb::LeasesReply reply;
        for (const LeaseId lease : list.leases)
            reply.add_leases()->set_id(signed_of(lease));
        return reply;
    }));
}

std::unique_ptr<Handler> open_keep_alive(Call& call) {
    return std::make_unique<KeepAliveStream>(call);
}

}  // namespace kvbus::etcd
