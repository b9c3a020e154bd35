// Runs etcd's API in a node's process, and passes it the leader and free memory. Owned by the loop thread.
#pragma once

#include <memory>

#include "admin/published.h"
#include "bus/loop.h"
#include "etcd/server.h"
#include "kvd/config.h"

namespace kvbus::kvd {

class HostedApi final : public node::ApiClients {
  public:
    // `config` is the effective configuration. It outlives the result, and its `api` does not change. Errors:
    // io, invalid_argument.
    [[nodiscard]] static Result<HostedApi> start(const Config& config, etcd::Certificates certificates,
                                                 const node::Node& node, const bus::Loop& bus,
                                                 const admin::Published& published);

    void turn(Instant now);
    [[nodiscard]] etcd::Server& server() const { return *server_; }
    [[nodiscard]] Instant deadline() const { return next_quorum_check_; }

    [[nodiscard]] std::size_t count() const override { return server_->shared().clients.count(); }
    [[nodiscard]] std::vector<ClientConnection> list(Instant now) const override {
        return server_->shared().clients.list(now);
    }
    [[nodiscard]] std::uint64_t queued_calls() const override {
        return server_->shared().queued_calls.used();
    }
    [[nodiscard]] const OverloadLog& overload() const override { return server_->shared().overload; }
    void note_user(std::uint32_t connection, std::string_view name) override {
        server_->shared().clients.note_user(connection, name);
    }
    [[nodiscard]] std::optional<std::string> close(std::uint64_t connection) override {
        return server_->shared().clients.close(connection);
    }

  private:
    HostedApi(const Config& config, const node::Node& node, const bus::Loop& bus,
              std::unique_ptr<etcd::Server> server)
        : config_(config), node_(node), bus_(bus), server_(std::move(server)) {}

    [[nodiscard]] bool hears_quorum(Instant now) const;

    const Config& config_;
    const node::Node& node_;
    const bus::Loop& bus_;
    std::unique_ptr<etcd::Server> server_;
    etcd::LeaderState leader_ = etcd::LeaderState::in_election;
    Instant next_quorum_check_ = at_once;  // never: there is a leader
    Instant next_memory_update_ = at_once;
};

}  // namespace kvbus::kvd
