// cost_workload put|get IN_FLIGHT: three nodes in one thread, with ports that cost next to nothing, serve a
// fixed load. cost_test.py counts the instructions of measured_part(); the allocations are counted here.
#include <array>
#include <cstdio>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/log.h"
#include "node/node.h"
#include "wire/members.h"

namespace {

using namespace kvbus;

constexpr std::uint64_t keys = 1024;
constexpr std::uint64_t warm_up = 5 * keys;  // puts; more than FailoverWindow::revisions_max
constexpr std::uint64_t operations = 1024;
std::uint64_t allocations = 0;

struct Host final : node::Transport, node::Disk, node::Replies {
    void send(NodeId to, std::string frame, node::Lane) override {
        frames.emplace_back(to, std::move(frame));
    }
    void send(const node::Route&, std::string body) override { reply_bytes += body.size(); }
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

    void serve(const std::vector<std::string>& frames) {
        for (const std::string& frame : frames) {
            leader_->node->client_frame(now_, client_, frame);
            leader_->has_input = true;
            settle();
        }
    }
    [[nodiscard]] Host& leader() { return *leader_; }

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
    node::Route client_{Blob::copy_of("client")};
    Instant now_{std::chrono::seconds{1}};
};

// The requests number `first` to `last` of one session, `in_flight` in each frame.
std::vector<std::string> frames_of(bool is_put, std::uint64_t first, std::uint64_t last,
                                   std::uint64_t in_flight) {
    const std::string value(256, 'v');
    std::vector<std::string> frames;
    for (; first <= last; first += in_flight) {
        std::string& frame = frames.emplace_back();
        for (std::uint64_t id = first; id < first + in_flight; ++id) {
            const std::string key = "key/" + std::to_string(id % keys);
            wire::Request request{.id = id, .body = wire::RangeRequest{.query = {.key = key}}};
            if (is_put)
                request.body =
                    machine::Command{ClientId{99}, Sequence{id}, Sequence{first}, machine::Put{key, value}};
            wire::append_request(frame, request);
        }
    }
    return frames;
}

}  // namespace

extern "C" {
void* __libc_malloc(std::size_t size);  // NOLINT: glibc's name
void* malloc(std::size_t size) noexcept {
    ++allocations;
    return __libc_malloc(size);
}
}

[[gnu::noinline]] static void measured_part(Cluster& cluster, const std::vector<std::string>& frames) {
    allocations = 0;
    cluster.serve(frames);
}

int main(int argc, char** argv) {
    KV_CHECK(argc == 3, "usage: cost_workload put|get IN_FLIGHT");
    set_log_level(LogLevel::error);
    const bool is_put = std::string(argv[1]) == "put";
    Cluster cluster;
    cluster.serve(frames_of(true, 1, warm_up, 256));
    cluster.leader().reply_bytes = 0;
    measured_part(cluster, frames_of(is_put, warm_up + 1, warm_up + operations, std::stoul(argv[2])));
    const std::uint64_t revision = cluster.leader().node->machine().revision().value;
    KV_CHECK(is_put ? revision == 1 + warm_up + operations : cluster.leader().reply_bytes > 256 * operations,
             "not all operations were served");
    std::printf("%lu %lu\n", operations, allocations);
}
