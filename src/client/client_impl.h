// What a Client is made of: either a running loop, or the reason why there is none, which every call gets.
#pragma once

#include <atomic>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include <kvbus/client.h>

#include "client/blocking.h"
#include "client/endpoint_url.h"
#include "client/fork_detector.h"
#include "client/loop.h"
#include "client/loop_gate.h"

namespace kvbus {

class Client::Impl {
  public:
    explicit Impl(const ClientOptions& options, const client::Hosting& hosting = {});
    Impl(const Impl& shared, client::Identity identity, client::Scope scope = {});
    ~Impl();
    [[nodiscard]] static Impl& of(Client& client) { return *client.impl_; }
    [[nodiscard]] static std::unique_ptr<Client> hosted(const ClientOptions& options,
                                                        const client::Hosting& hosting);
    // For a gateway: as Client(shared, token), with what the gateway knows of its own client.
    [[nodiscard]] static std::unique_ptr<Client> acting_as(Client& shared, client::Identity identity,
                                                           client::Scope scope);
    void set_scope(const client::Scope& scope) { scope_ = scope; }
    // Waits until a watch without a revision has one, so that it misses no later write.
    void await_start(Watch::Impl& watch);
    [[nodiscard]] const std::vector<std::string>& endpoints() const { return *endpoints_; }  // of the options
    [[nodiscard]] Result<void> check_endpoint(std::string_view url) const {
        return client::validate_endpoint_url(url, takes_etcd_urls_);
    }

    // Any thread. Without a timeout of its own the call has that of the client.
    void submit(const client::Operation& operation, client::Callback done, client::Route route = {});

    // Waits for the answer of a call that takes a callback.
    template <class T>
    Result<T> ask(const client::Operation& operation, client::Route route = {}) {
        if (on_loop_thread()) return waits_for_itself();
        return client::wait_for<T>(
            [&](std::function<void(Result<T>)> done) { submit(operation, std::move(done), route); });
    }

    [[nodiscard]] bool on_loop_thread() const { return loop() != nullptr && loop()->on_loop_thread(); }
    [[nodiscard]] static Error waits_for_itself();

    // For what may outlive the client.
    [[nodiscard]] const std::shared_ptr<client::LoopGate>& gate() const { return gate_; }
    // For what may not. There is none when the options are impossible, or after a fork.
    [[nodiscard]] client::Loop* loop() const {
        return loop_.ok() && !fork_.is_inherited() ? *loop_ : nullptr;
    }
    // Why there is no loop.
    [[nodiscard]] Error reason() const { return loop_.ok() ? client::inherited_error() : loop_.error(); }

  private:
    client::ForkDetector fork_;
    std::atomic<Instant> watches_wait_from_{};
    std::shared_ptr<std::vector<std::string>> endpoints_;
    client::Scope scope_;
    bool takes_etcd_urls_;
    std::unique_ptr<client::Loop> own_loop_;  // none when the loop is another client's
    Result<client::Loop*> loop_;
    std::shared_ptr<client::LoopGate> gate_;  // closed before the loop goes
};

}  // namespace kvbus
