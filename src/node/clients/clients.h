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
    // Counts the requests that were answered since the last call.
    void settle(Instant now) {
        if (traffic_.is_settled()) return;
        traffic_.settle(now, [this, now](const Burst& burst, Duration took) { log_slow(now, burst, took); });
    }

  private:
    [[nodiscard]] ConnectionList list(Instant now) const;
    void close(const Asker& asker, std::uint64_t id);
    void log_slow(Instant now, const Burst& burst, Duration took);

    const Config& config_;
    Replies& port_;
    Traffic& traffic_;
    const Gate& gate_;
    Audit& audit_;
    Answers& answers_;
    LogGate slow_gate_{std::chrono::seconds{1}};
    Instant listed_ = never;
};

}  // namespace kvbus::node
