// The listening sockets of etcd's API. Owned by the thread that accepts.
//
// The client ports are closed while the cluster migrates from etcd, since its data may be stale. From then on
// etcd may still hold any of the addresses, so a port that is in use is tried again instead of being an
// error. Any other reason why a port cannot be bound is an error at once, while etcd still serves.
#pragma once

#include <functional>
#include <list>
#include <optional>
#include <string>
#include <utility>

#include <kvbus/error.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/version.h"
#include "etcd/options.h"
#include "http/listener.h"

namespace kvbus::etcd {

struct Port {
    EtcdUrl url;
    bool is_monitoring = false;
    std::optional<http::Listener> listener{};  // Empty while the port is closed.
};

class Ports {
  public:
    explicit Ports(const Options& options) : options_(options) {
        for (const EtcdUrl& url : options.listen)
            ports_.push_back({url, false});
        for (const EtcdUrl& url : options.listen_metrics)
            ports_.push_back({url, true});
    }

    // Opens and closes ports as the state of the cluster asks for. Errors: those of http::Listener.
    [[nodiscard]] Result<void> update(bool is_migrating) {
        if (is_migrating && !is_migrating_) {
            for (const Port& port : ports_) {
                if (port.is_monitoring) continue;
                Result<void> usable = http::Listener::try_bind(port.url.address, "listen-client-urls");
                if (!usable && usable.error().code != Code::in_use) return usable;
            }
            log_info("etcd's API keeps its client ports closed until kvbus-migrate has finished the cutover");
            has_migrated_ = true;
            has_logged_urls_ = false;
        }
        is_migrating_ = is_migrating;
        bool serves = !is_migrating && !ports_.empty();
        for (Port& port : ports_) {
            if (is_migrating && !port.is_monitoring) {
                port.listener.reset();
            } else if (const Result<void> opened = open(port); !opened) {
                if (!has_migrated_ || opened.error().code != Code::in_use) return opened.error();
                serves = serves && port.is_monitoring;
                if (!is_migrating && in_use_gate_.pass(monotonic_now()))
                    log_warn("etcd's API waits until " + text_of(port.url) +
                             " is free; stop the etcd that listens there");
            }
        }
        if (serves && !std::exchange(has_logged_urls_, true)) log_urls();
        return {};
    }

    void close_all() { ports_.clear(); }

    void for_each_socket(const std::function<void(int fd, const Port&)>& visit) const {
        for (const Port& port : ports_) {
            if (!port.listener) continue;
            for (const int fd : port.listener->fds())
                visit(fd, port);
        }
    }

  private:
    [[nodiscard]] Result<void> open(Port& port) {
        if (port.listener) return {};
        auto listener = port.is_monitoring
                            ? http::Listener::open(port.url, options_.listen_metrics, "listen-metrics-urls")
                            : http::Listener::open(port.url, options_.listen, "listen-client-urls");
        if (!listener) return listener.error();
        port.listener.emplace(std::move(*listener));
        return {};
    }

    void log_urls() const {
        std::string clients, metrics;
        for (const Port& port : ports_)
            (port.is_monitoring ? metrics : clients) += " " + text_of(port.url);
        log_info("kvbus " KVBUS_VERSION " serves etcd's clients at" + clients +
                 (metrics.empty() ? "" : ", and metrics at" + metrics));
    }

    const Options& options_;
    std::list<Port> ports_;
    bool is_migrating_ = false;
    bool has_migrated_ = false;  // Whether this process has seen a migration.
    bool has_logged_urls_ = false;
    LogGate in_use_gate_{std::chrono::seconds{30}};
};

}  // namespace kvbus::etcd
