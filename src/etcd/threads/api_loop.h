// One thread of etcd's API, which serves its connections and drives their Gateway.
//
// Invariant: a connection stays on one thread, and so do its calls.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <thread>
#include <vector>

#include "base/clock.h"
#include "etcd/gateway.h"
#include "etcd/http/connection.h"
#include "etcd/rpc/origin.h"
#include "net/epoll.h"

namespace kvbus::etcd {

struct LoopReport {
    bool has_begun = false;  // Whether the loop has got the cluster's first answer.
    bool is_migrating = false;
    bool has_leader = false;
    bool is_drained = false;
    std::string fatal_error{};

    friend bool operator==(const LoopReport&, const LoopReport&) = default;
};

class ApiLoop {
  public:
    // The loop's thread calls `on_report` at each change.
    ApiLoop(SharedState& shared, const NodeLink& link, std::function<void(const LoopReport&)> on_report);

    // Another thread calls these. All but the last return before they take effect.
    void add(int fd, const TlsContext& tls, PortKind port);  // Takes ownership of the socket.
    void update_view(std::function<void(ClusterView&)> update);
    void begin();
    void close_revoked(const TlsContext& tls);
    void drain();  // Calls in flight may finish.
    void join();

    [[nodiscard]] Gateway& gateway() { return gateway_; }
    [[nodiscard]] std::size_t connection_count() const { return connection_count_; }

  private:
    struct Accepted {
        Accepted(ApiLoop& loop, int socket, const TlsContext& tls, PortKind port);

        const int fd;
        const Instant since = monotonic_now();
        const std::shared_ptr<Origin> origin = std::make_shared<Origin>();
        std::uint32_t events = EPOLLIN | EPOLLRDHUP;
        std::uint32_t turns = 0;
        bool keeps_buffers = false;
        bool has_request = false;
        bool is_due = false;
        bool has_hung_up = false;
        Quota::Charge unsent;
        Instant unread_since = never;
        Connection connection;
        std::optional<ClientTable::Entry> listed;  // unless it only serves monitoring
    };

    void run();
    void wait();
    void tick(Instant now);
    void report();
    [[nodiscard]] Host host_for(Accepted& accepted);
    void schedule(Accepted& accepted);
    void serve_due_connections();
    void serve(Accepted& accepted);
    void keep_tls_buffers(Accepted& accepted);
    static void count_unsent(Accepted& accepted);
    void close(int fd);
    void close_slow_readers(Instant now);
    void close_if(const std::function<bool(Accepted&)>& should_close);
    void warn_of_handshake(const Connection& connection);

    Gateway gateway_;
    std::function<void(const LoopReport&)> on_report_;
    LoopReport reported_;
    PollSet polled_;
    Epoll epoll_;
    std::vector<int> due_;
    std::string spare_output_;                         // See Connection::turn().
    std::vector<std::unique_ptr<Accepted>> accepted_;  // by descriptor; null for those of others
    std::atomic<std::size_t> connection_count_ = 0;
    std::size_t buffer_keepers_ = 0;  // Connections with keeps_buffers.
    Instant next_tick_ = never;       // `never` before begin().
    Instant last_tick_{};
    Duration busy_{};  // since the last tick
    Instant drain_by_ = never;
    bool is_running_ = true;
    LogGate handshake_gate_{std::chrono::seconds{10}};
    LogGate slow_reader_gate_{std::chrono::seconds{10}};
    std::thread thread_;
};

}  // namespace kvbus::etcd
