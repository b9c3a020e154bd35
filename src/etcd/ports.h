// The listening sockets of kvetcd. Owned by the thread that accepts.
//
// The client ports are closed while the cluster migrates from etcd, since its data may be stale. From then on
// etcd may still hold any of the addresses, so a port that is in use is tried again instead of being an
// error. Any other reason why a port cannot be bound is an error at once, while etcd still serves.
#pragma once

#include <functional>
#include <list>
#include <optional>

#include <kvbus/error.h>

#include "base/log.h"
#include "etcd/options.h"
#include "http/listener.h"

namespace kvbus::etcd {

struct Port {
    EtcdUrl url;
    bool is_monitoring = false;
    std::optional<http::Listener> listener{};  // It is empty while the port is closed.
};

class Ports {
  public:
    explicit Ports(const Options& options);

    // Opens and closes ports as the state of the cluster asks for. Errors: those of http::Listener.
    [[nodiscard]] Result<void> update(bool is_migrating);
    void close_all() { ports_.clear(); }

    void for_each_socket(const std::function<void(int fd, const Port&)>& visit) const;

  private:
    [[nodiscard]] Result<void> open(Port& port);
    void log_urls() const;

    const Options& options_;
    std::list<Port> ports_;
    bool is_migrating_ = false;
    bool has_migrated_ = false;  // This process has seen a migration.
    bool has_logged_urls_ = false;
    LogGate in_use_gate_{std::chrono::seconds{30}};
};

}  // namespace kvbus::etcd
