// Tells an operator about the clients: lists and closes connections, measures their load, and logs slow and
// refused requests. Owned by the loop thread.
#pragma once

#include "base/log.h"
#include "base/queues/overload_log.h"
#include "node/answers.h"
#include "node/auth/audit.h"
#include "node/auth/gate.h"
#include "node/clients/load_meter.h"
#include "node/clients/traffic.h"

namespace kvbus::node {

class Clients {
  public:
    Clients(const Config& config, Replies& port, Traffic& traffic, const Gate& gate, Audit& audit,
            Answers& answers)
        : config_(config), port_(port), traffic_(traffic), gate_(gate), audit_(audit), answers_(answers) {
        answers_.on_load(
            [this](const Requester& requester, std::size_t bytes) { note_large_reply(requester, bytes); },
            [this](const Requester& requester, Refusal reason, std::string_view message) {
                note_refusal(requester, reason, message);
            });
    }

    void serve(Instant now, const Requester& requester, const wire::ConnectionsRequest& request);
    void set_api_clients(ApiClients* clients) { api_clients_ = clients; }
    [[nodiscard]] std::size_t api_connections() const { return api_clients_ ? api_clients_->count() : 0; }

    void note_user(std::uint32_t api_connection, CredentialId by) {
        if (api_clients_ != nullptr) api_clients_->note_user(api_connection, audit_.name_of(by));
    }

    void note_request(Instant now, const Requester& requester, const wire::Request& request,
                      std::size_t bytes) {
        if (load_.is_sample()) sample(now, requester, request, bytes);
    }
    [[nodiscard]] OverloadLog& overload() { return overload_; }
    void add_overload_figures(wire::NodeStatus& status) const;
    void add_load_shares(Instant now, wire::NodeStatus& status) const;  // The shares name keys and users.

    // Counts the requests that were answered since the last call.
    void settle(Instant now) {
        overload_.tick(settled_ = now);
        if (traffic_.is_settled()) return;
        traffic_.settle(now, [this, now](const Burst& burst, Duration took) { log_slow(now, burst, took); });
    }

  private:
    [[nodiscard]] ConnectionList list(Instant now) const;
    void add_api_clients(Instant now, std::vector<ClientConnection>& all) const;
    void close(const Requester& requester, std::uint64_t id);
    [[nodiscard]] std::string name_of(const Requester& requester) const;
    void sample(Instant now, const Requester& requester, const wire::Request& request, std::size_t bytes);
    void note_large_reply(const Requester& requester, std::size_t bytes);
    void note_refusal(const Requester& requester, Refusal reason, std::string_view message);
    void log_slow(Instant now, const Burst& burst, Duration took);

    const Config& config_;
    Replies& port_;
    Traffic& traffic_;
    const Gate& gate_;
    Audit& audit_;
    Answers& answers_;
    ApiClients* api_clients_ = nullptr;
    LogGate slow_gate_{std::chrono::seconds{1}};
    Instant listed_ = never;
    Instant settled_{};
    LoadMeter load_;
    OverloadLog overload_{"member " + config_.name};
};

}  // namespace kvbus::node
