#include "client/lock_state.h"

#include <algorithm>
#include <condition_variable>
#include <mutex>
#include <utility>

#include "base/clock.h"
#include "client/client_impl.h"
#include "client/locks/claim.h"
#include "client/watch_place.h"
#include "machine/line.h"

namespace kvbus {
namespace {

using std::chrono::milliseconds;

// A node that has stopped holds up a candidate for this long, then another one is asked.
constexpr milliseconds round_max{10'000};

// What is left of the time to wait in line.
class Patience {
  public:
    explicit Patience(std::optional<milliseconds> timeout) {
        if (timeout) end_ = monotonic_now() + *timeout;
    }
    // For one round; zero: none is left.
    [[nodiscard]] milliseconds left() const {
        if (!end_) return round_max;
        return std::clamp(std::chrono::duration_cast<milliseconds>(*end_ - monotonic_now()), milliseconds{},
                          round_max);
    }

  private:
    std::optional<Instant> end_;
};

// The candidate may have its place, or can still get it.
bool worth_another_round(Code code) {
    return code == Code::not_first || code == Code::outcome_unknown || !client::is_final(code);
}

Error out_of_time(std::string_view name) {
    return {Code::timeout, "somebody else is the first in the line for " + std::string(name) +
                               "; the place in it was given up"};
}

Error wait_cancelled(std::string_view name) {
    return {Code::closed, "the wait for \"" + std::string(name) + "\" was cancelled"};
}

Error lease_lost(std::string_view name) {
    return {Code::lease_not_found, "the lease could not be kept alive during the wait for \"" +
                                       std::string(name) +
                                       "\"; try again, with a longer TTL if outages last this long"};
}

Error key_lost(std::string_view name) {
    return {Code::place_lost, "the place in the queue for \"" + std::string(name) +
                                  "\" is lost: its lease has ended, or somebody removed its key; try again"};
}

// A blocking call that returns early when `route.stop` is requested. `on_success` runs on the loop thread.
template <class T>
Result<T> ask_until_stopped(Client& client, const client::Operation& operation, const client::Route& route,
                            std::function<void(const T&)> on_success = {}) {
    struct Shared {
        std::mutex mutex;
        std::condition_variable_any answered;
        std::optional<Result<T>> result;
    };
    const auto shared = std::make_shared<Shared>();
    std::function<void(Result<T>)> done = [shared, on_success = std::move(on_success)](Result<T> result) {
        if (result.ok() && on_success) on_success(*result);
        const std::lock_guard lock(shared->mutex);
        shared->result.emplace(std::move(result));
        shared->answered.notify_one();
    };
    Client::Impl::of(client).submit(operation, std::move(done), route);
    std::unique_lock lock(shared->mutex);
    if (!shared->answered.wait(lock, route.stop, [&] { return shared->result.has_value(); }))
        return Error{Code::closed, "the call was cancelled"};
    return std::move(*shared->result);
}

// A reply may be outdated when it arrives: the node lagged, or this process was paused.
Result<Candidacy> confirm(Client& client, const Candidacy& place, const Patience& patience,
                          const std::stop_token& stop) {
    const wire::RangeRequest read{{.key = place.key, .keys_only = true}};
    for (;;) {
        const auto got = ask_until_stopped<GetResult>(client, read, {.stop = stop});
        if (got.ok() && !got->kvs.empty() && got->kvs.front().create_revision == place.token) return place;
        if (got.ok()) return client::place_lost(place.key);
        if (client::is_final(got.error().code) || patience.left() == milliseconds{}) return got.error();
    }
}

// In rounds, until the place is the first or there is no hope left.
Result<Candidacy> wait_in_line(const Lock::State& state, const machine::Campaign& request,
                               const Patience& patience, const std::stop_token& stop) {
    const std::string_view name = request.name;
    const client::Operation campaign = machine::without_session(request);
    const LeaseId granted = state.granted ? state.lease : LeaseId{};
    const auto start_monitor = [monitor = state.monitor, granted](const Candidacy& place) {
        monitor->start(place, granted);
    };
    Error last = out_of_time(name);
    for (milliseconds left = patience.left(); left > milliseconds{}; left = patience.left()) {
        const Instant fresh_until = monotonic_now() + client::first_read_delay;
        auto place = ask_until_stopped<Candidacy>(state.client, campaign, {.timeout = left, .stop = stop},
                                                  start_monitor);
        if (place.ok() && monotonic_now() > fresh_until) return confirm(state.client, *place, patience, stop);
        if (place.ok() || !worth_another_round(place.error().code)) return place;
        last = client::is_final(place.error().code) ? out_of_time(name) : place.error();
    }
    return last;
}

// A stop does not interrupt an attempt, since only its result allows a safe withdrawal.
Result<void> make_claim(Client& client, client::Claim& claim, const Patience& patience,
                        const std::stop_token& stop) {
    if (Result<void> valid = claim.validate(); !valid.ok()) return valid;
    while (!claim.is_made()) {
        const Result<TxnResult> attempt = client.txn(claim.attempt());
        if (attempt.ok()) {
            claim.note(*attempt);
        } else if (!worth_another_round(attempt.error().code) || stop.stop_requested() ||
                   patience.left() == milliseconds{}) {
            return attempt.error();
        }
    }
    return {};
}

bool has_removed(const TxnResult& txn) {
    if (txn.results.empty()) return false;
    const auto* nested = std::get_if<TxnResult>(&txn.results.front().body);
    return nested == nullptr || has_removed(*nested);
}

}  // namespace

Result<std::unique_ptr<Lock::State>> Lock::State::take(Client& client, std::string_view name,
                                                       std::string_view value, LockOptions options,
                                                       const std::stop_token& stop) {
    if (options.timeout && *options.timeout < milliseconds{1})
        return Error{Code::invalid_argument, "timeout: must be at least 1 ms, or none to wait for ever"};
    const Client::Impl& impl = Client::Impl::of(client);
    if (impl.loop() == nullptr) return impl.reason();
    if (impl.on_loop_thread()) return Client::Impl::waits_for_itself();
    if (stop.stop_requested()) return wait_cancelled(name);
    std::stop_source wait;  // ends with the caller's token, or with the lease
    const std::stop_callback forward(stop, [&wait] { wait.request_stop(); });
    std::unique_ptr<State> state(new State{.client = client, .lease = options.lease});
    state->monitor = std::make_shared<client::LockMonitor>(impl.gate(), std::move(options.lost));
    if (!state->lease) {
        const auto lease = ask_until_stopped<LeaseResult>(
            client, machine::without_session(machine::LeaseGrant{.ttl = options.ttl}), {.stop = stop});
        if (!lease.ok()) return stop.stop_requested() ? wait_cancelled(name) : lease.error();
        state->lease = lease->lease;
        state->granted = true;
        state->keep_alive.emplace(client, lease->lease, lease->ttl,
                                  [monitor = state->monitor, wait](Error reason) mutable {
                                      // The campaign reports any other cause itself, such as a credential
                                      // that was revoked.
                                      if (reason.code == Code::timeout) wait.request_stop();
                                      monitor->lose(std::move(reason));
                                  });
    }
    state->key = machine::place_in_line(name, state->lease);
    const Patience patience(options.timeout);
    std::optional<client::Claim> claim;  // a key of a granted lease is this call's alone, and needs none
    if (!state->granted) {
        claim.emplace(std::string(name), state->lease,
                      value.empty() ? std::nullopt : std::optional<std::string>(value));
        state->user = impl.gate()->key_users().add(state->key);
    }
    const Result<void> claimed = claim ? make_claim(client, *claim, patience, stop) : Result<void>{};
    if (claim && claimed.ok()) state->note_write(claim->revision());

    const machine::Campaign request = claim ? claim->wait() : machine::Campaign{name, value, state->lease};
    const Result<Candidacy> place =
        claimed.ok() ? wait_in_line(*state, request, patience, wait.get_token()) : claimed.error();
    const bool has_lease = !state->keep_alive || !state->keep_alive->lost();
    if (place.ok() && has_lease && state->monitor->hand_over()) {
        state->token = place->token;
        state->held = true;
        if (!state->granted) state->value = value;
        state->note_write(state->token);
        return state;
    }
    state->monitor->cancel();
    state->end_lease();
    if (claim) (void)impl.gate()->key_users().remove(state->key, state->user, 0);
    if (claim && claimed.ok()) (void)client.txn(claim->withdrawal());
    if (stop.stop_requested()) return wait_cancelled(name);
    if (place.ok() ? !has_lease : wait.stop_requested()) return lease_lost(name);
    return place.ok() || place.error().code == Code::place_lost ? key_lost(name) : place.error();
}

Txn Lock::State::if_held(TxnOperation operation) const {
    Txn txn;
    txn.compares = {create_revision_of(key, Relation::equal, token.value)};
    txn.success = {std::move(operation)};
    return txn;
}

void Lock::State::note_write(Revision revision) {
    if (user != 0) Client::Impl::of(client).gate()->key_users().update(key, user, token, revision);
}

Result<void> Lock::State::proclaim(std::string_view new_value) {
    if (!held) return client::place_lost(key);  // the key may be a newer call's by now
    value.reset();
    const Result<TxnResult> proclaimed =
        client.txn(if_held({TxnPut{key, std::string(new_value), {.lease = lease}}}));
    if (!proclaimed.ok()) return proclaimed.error();
    if (!proclaimed->succeeded) return client::place_lost(key);
    if (user != 0) value = new_value;
    note_write(proclaimed->revision);
    return {};
}

// Each claim raises the key's mod_revision, so this removal spares the key of any call that begins later,
// however long it is delayed.
std::optional<Txn> Lock::State::removal(client::KeyUsers::Id first_spared) {
    const Client::Impl& impl = Client::Impl::of(client);
    const TxnOperation remove{TxnRemove{key}};
    if (user == 0 || impl.loop() == nullptr) return if_held(remove);
    const auto unchanged_since = [&](Revision revision) {
        return mod_revision_of(key, Relation::less, revision.value + 1);
    };
    // The revision is read first: a call that the users below do not include has a higher one.
    Txn txn{.compares = {unchanged_since(impl.loop()->revision())}, .success = {remove}};
    const client::KeyUsers::Usage others = impl.gate()->key_users().remove(key, user, first_spared);
    written = std::max(written, others.written);
    if (std::ranges::any_of(others.tokens, [&](Revision other) { return !other || other == token; }))
        return std::nullopt;
    // A later write that kept the value is another client's claim. One that changed it is a plain put.
    if (value) txn.compares.push_back(value_of(key, Relation::not_equal, *value));
    return if_held(
        {Txn{.compares = {unchanged_since(written)}, .success = {remove}, .failure = {{std::move(txn)}}}});
}

// The first reply may show a write that the client had not heard of, such as its own unanswered proclamation.
Result<void> Lock::State::remove_key() {
    for (int tries = user == 0 ? 1 : 2; tries > 0; --tries) {
        const std::optional<Txn> txn = removal(user);
        if (!txn)
            return Error{Code::place_lost,
                         key + " belongs to a later call with the same lease; unlock that one"};
        const Result<TxnResult> result = client.txn(*txn);
        if (!result.ok()) return result.error();
        if (has_removed(*result)) return {};
    }
    return client::place_lost(key);
}

Result<void> Lock::State::give_up() {
    if (!held) return client::place_lost(key);
    monitor->cancel();  // the holder's own removal is no loss
    Result<void> removed = remove_key();
    end_lease();
    held = !removed.ok() && removed.error().code != Code::place_lost;
    if (held) monitor->lose(removed.error());  // the removal may yet be applied
    return removed;
}

void Lock::State::give_up_without_waiting() {
    if (!std::exchange(held, false)) return;
    monitor->cancel();
    if (const std::optional<Txn> txn = removal(0)) client.txn_async(*txn, [](const Result<TxnResult>&) {});
    end_lease();
}

void Lock::State::end_lease() {
    keep_alive.reset();
    if (granted) client.revoke_lease_async(lease, [](const Result<Done>&) {});
    granted = false;
}

}  // namespace kvbus
