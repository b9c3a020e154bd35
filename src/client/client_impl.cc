#include "client/client_impl.h"

#include "base/random.h"
#include "client/client_options.h"
#include "client/key_files.h"
#include "client/watch_impl.h"
#include "wire/auth.h"

namespace kvbus {
namespace {

// The key file may fill in `endpoints`.
Result<std::unique_ptr<client::Loop>> start_loop(ClientOptions options, std::vector<std::string>& endpoints,
                                                 const client::Hosting& hosting) {
    const Result<wire::KeyFile> keys =
        options.keys.empty() ? wire::KeyFile{} : client::read_key_file(options.keys);
    if (!keys) return keys.error();
    if (endpoints.empty()) options.endpoints = endpoints = keys->endpoints;
    client::SessionOptions session;
    session.takes_etcd_urls = hosting.dial_etcd_url != nullptr;
    if (Result<void> valid = client::validate(options, session.takes_etcd_urls); !valid.ok())
        return valid.error();
    session.endpoints = options.endpoints;
    session.stay_on_endpoints = options.stay_on_endpoints;
    session.compare_clusters = true;
    session.calls_max = options.in_flight_max;
    session.connect_timeout = options.connect_timeout.value_or(options.timeout);
    session.watches_max = options.watches_max + client::lock_watches_max;
    session.token = options.token;
    session.has_lossless_link = hosting.is_lossless;
    for (const std::string& key : {keys->server_key, keys->next_server_key})
        if (!key.empty()) session.cluster_keys.push_back(key);
    session.seed = hosting.seed.value_or(random_seed());
    session.client = ClientId{hosting.seed.value_or(0)};
    while (!session.client)
        session.client = ClientId{random_seed()};
    return client::Loop::start(std::move(session), options.timeout,
                               {options.keys, keys->public_key, keys->secret_key}, hosting);
}

Result<client::Loop*> kept_in(std::unique_ptr<client::Loop>& owner,
                              Result<std::unique_ptr<client::Loop>> loop) {
    if (!loop) return loop.error();
    owner = std::move(*loop);
    return owner.get();
}

}  // namespace

Client::Impl::Impl(const ClientOptions& options, const client::Hosting& hosting)
    : endpoints_(std::make_shared<std::vector<std::string>>(options.endpoints)),
      takes_etcd_urls_(hosting.dial_etcd_url != nullptr),
      loop_(kept_in(own_loop_, start_loop(options, *endpoints_, hosting))),
      gate_(std::make_shared<client::LoopGate>(loop(), options.watches_max)) {}

// A node skips a bearer that it cannot read, and the call would be made as the user before it in the frame.
Client::Impl::Impl(const Impl& shared, client::Identity identity, client::Scope scope)
    : endpoints_(shared.endpoints_),
      scope_(std::move(scope)),
      takes_etcd_urls_(shared.takes_etcd_urls_),
      loop_(shared.loop_) {
    if (shared.loop() == nullptr) loop_ = shared.reason();
    if (identity == client::Identity{} || identity.token.size() > wire::token_bytes_max)
        loop_ = Error{Code::unauthenticated, "the token is not one that log_in() gave; log in again"};
    gate_ = loop_.ok() ? shared.gate_->acting_as(std::move(identity))
                       : std::make_shared<client::LoopGate>(nullptr);
}

std::unique_ptr<Client> Client::Impl::hosted(const ClientOptions& options, const client::Hosting& hosting) {
    return std::unique_ptr<Client>(new Client(std::in_place, std::make_unique<Impl>(options, hosting)));
}

std::unique_ptr<Client> Client::Impl::acting_as(Client& shared, client::Identity identity,
                                                client::Scope scope) {
    return std::unique_ptr<Client>(
        new Client(std::in_place, std::make_unique<Impl>(of(shared), std::move(identity), std::move(scope))));
}

// After one wait in vain the next watches do not wait, or a thousand would take a thousand timeouts.
void Client::Impl::await_start(Watch::Impl& watch) {
    if (on_loop_thread() || monotonic_now() < watches_wait_from_.load()) return;
    if (!watch.await_revision(loop()->timeout())) watches_wait_from_ = monotonic_now() + loop()->timeout();
}

Client::Impl::~Impl() {
    if (!own_loop_) return;
    gate_->close();
    // The loop's thread and sockets are the parent's.
    if (fork_.is_inherited()) (void)own_loop_.release();
}

void Client::Impl::submit(const client::Operation& operation, client::Callback done, client::Route route) {
    if (loop() == nullptr) return client::deliver(std::move(done), reason());
    route.identity = gate_->identity();
    route.deadline = scope_.deadline;
    if (scope_.stop.stop_possible()) route.stop = scope_.stop;
    loop()->submit(operation, std::move(done), route);
}

Error Client::Impl::waits_for_itself() {
    return {Code::invalid_argument,
            "a call that waits was made in a callback, where it would wait for itself; use the form with a "
            "callback there"};
}

}  // namespace kvbus
