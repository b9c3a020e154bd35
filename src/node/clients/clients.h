// Lists and closes client connections for an operator, and logs slow requests. Owned by the loop thread.
#pragma once

#include "base/log.h"
#include "node/answers.h"
#include "node/auth/audit.h"
#include "node/auth/gate.h"
#include "node/clients/traffic.h"

namespace kvbus::node {

class Clients {
  public:
    Clients(const Config& config, Replies& port, Traffic& traffic, const Gate& gate, Audit& audit,
            Answers& answers)
        : config_(config), port_(port), traffic_(traffic), gate_(gate), audit_(audit), answers_(answers) {}

    void serve(Instant now, const Asker& asker, const wire::ConnectionsRequest& request);
    void set_api_clients(ApiClients* clients) { api_clients_ = clients; }
    [[nodiscard]] std::size_t api_connections() const { return api_clients_ ? api_clients_->count() : 0; }

    void note_user(std::uint32_t api_connection, CredentialId by) {
        if (api_clients_ != nullptr) api_clients_->note_user(api_connection, audit_.name_of(by));
    }

    // Counts the requests that were answered since the last call.
    void settle(Instant now) {
        if (traffic_.is_settled()) return;
        traffic_.settle(now, [this, now](const Burst& burst, Duration took) { log_slow(now, burst, took); });
    }

  private:
    [[nodiscard]] ConnectionList list(Instant now) const;
    void add_api_clients(Instant now, std::vector<ClientConnection>& all) const;
    void close(const Asker& asker, std::uint64_t id);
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
};

}  // namespace kvbus::node
