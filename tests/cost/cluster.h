// Three nodes in one thread, with ports that cost next to nothing, and a clock that stands still.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/frame_pipe.h"
#include "node/node.h"
#include "wire/members.h"

namespace kvbus::cost {

struct Host final : node::Transport, node::Disk, node::Replies {
    void send(NodeId to, std::string frame, node::Lane) override {
        frames.emplace_back(to, std::move(frame));
    }
    void send(const node::Route& route, std::string body) override {
        reply_bytes += body.size();
        if (route.is_of_api) api_pipe->replies.push(std::move(body));
    }
    void submit(raft::Write write) override { unsynced = write.id; }
    [[nodiscard]] Usage usage() const override { return {.free_bytes = 1 << 30, .free_files = 1 << 20}; }

    // The load is too short for a snapshot, and no node falls behind.
    void connect(std::span<const Member>) override {}
    void fetch(raft::LogFetch) override {}
    void store(wire::SnapshotChunk) override {}
    void publish(wire::SnapshotManifest, Index) override {}
    void load(wire::SnapshotManifest) override {}
    void discard(std::uint64_t) override {}
    void read(wire::ChunkName) override {}
    void mark_corrupt(std::optional<std::string>) override {}
    void dispose(machine::Machine) override {}

    std::vector<std::pair<NodeId, std::string>> frames;
    std::optional<raft::WriteId> unsynced;
    std::shared_ptr<FramePipe> api_pipe;
    std::uint64_t reply_bytes = 0;
    bool has_input = false;
    std::optional<node::Node> node;
};

class Cluster {
  public:
    Cluster() {
        std::vector<Member> members;
        for (const std::string name : {"n1", "n2", "n3"})
            members.push_back({NodeId{members.size() + 1}, name, "tcp://" + name + ":4371", {}});
        for (const Member& member : members)
            start(member, wire::founding_membership(members));
        for (int step = 0; step < 300; ++step) {  // an election, and the entries that raise the level
            now_ += std::chrono::milliseconds{10};
            for (Host& host : hosts_)
                host.has_input = true;
            settle();
        }
        for (Host& host : hosts_)
            if (host.node->core().role().kind == raft::RoleKind::leader) leader_ = &host;
        KV_CHECK(leader_ != nullptr);
    }

    // Gives the frame to the leader, and returns when no node has work left.
    void serve(const node::Route& route, std::string_view frame) {
        leader_->node->client_frame(now_, route, frame);
        leader_->has_input = true;
        settle();
    }
    [[nodiscard]] Host& leader() { return *leader_; }
    [[nodiscard]] Instant now() const { return now_; }

  private:
    void start(const Member& member, const raft::Membership& membership) {
        node::Config config{.cluster = ClusterId{1},
                            .self = member.id,
                            .session = ClientId{member.id.value},
                            .name = member.name,
                            .peer_url = member.peer_url};
        config.raft.self = member.id;
        config.raft.seed = member.id.value;
        config.machine.history.bytes_max = 256 << 10;  // so that puts also release history
        node::Boot boot{.machine = machine::Machine(config.machine)};
        boot.raft.membership = membership;
        Host& host = hosts_.at(member.id.value - 1);
        host.node.emplace(config, std::move(boot), node::Ports{host, host, host}, now_);
    }

    void settle() {
        while (std::ranges::any_of(hosts_, &Host::has_input))
            for (Host& host : hosts_)
                if (host.has_input) turn(host);
    }

    void turn(Host& host) {
        if (const auto write = std::exchange(host.unsynced, {})) host.node->persisted(now_, *write);
        host.node->turn(now_);
        host.has_input = host.unsynced || host.node->deadline() <= now_;
        for (const auto& [to, frame] : host.frames) {
            Host& peer = hosts_.at(to.value - 1);
            peer.node->peer_frame(now_, frame);
            peer.has_input = true;
        }
        host.frames.clear();
    }

    std::array<Host, 3> hosts_;
    Host* leader_ = nullptr;
    Instant now_{std::chrono::seconds{1}};
};

}  // namespace kvbus::cost
