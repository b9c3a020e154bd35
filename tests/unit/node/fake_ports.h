// A few nodes in one process, joined by ports that do what the test says: frames go through a queue, disk
// writes finish when asked, replies are kept decoded. Time is a number. One thread.
//
// Always true: a frame that was sent is kept, and may be delivered again; a node that restarts finds what its
// disk had finished, and has a session that none had before.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "node/node.h"
#include "wire/client_frames.h"
#include "wire/peer_frames.h"

namespace kvbus::node::testing {

inline constexpr std::uint64_t no_session = 0;
inline constexpr std::uint64_t a_client = 99;

class FakeDisk final : public Disk {
  public:
    void submit(raft::Write write) override;
    void fetch(raft::LogFetch fetch) override { fetches.push_back(fetch); }
    void store(wire::SnapshotChunk chunk) override { chunks[chunk.name] = std::move(chunk.bytes); }
    void publish(wire::SnapshotManifest manifest, Index drop_through) override;
    void load(wire::SnapshotManifest manifest) override { loads.push_back(std::move(manifest)); }
    void discard(std::uint64_t snapshot) override;
    void read(wire::ChunkName chunk) override { reads.push_back(chunk); }
    void mark_corrupt(std::optional<std::string> why) override { corrupt = std::move(why); }
    void mark_offsite_copies(std::string text) override { offsite_copies = std::move(text); }
    void dispose(machine::Machine) override {}
    void compress_and_store(wire::SnapshotChunk chunk) override;
    void keep_spares(bool keeps) override { keeps_spares = keeps; }
    void begin_purge() override { ++purges_begun; }
    void finish_purge(std::uint64_t number) override { finishing_purge = number; }
    [[nodiscard]] Usage usage() const override {
        return {.bytes = used_bytes,
                .free_bytes = free_bytes,
                .free_files = 1 << 20,
                .syncs = 0,
                .chunk_bytes_waiting = chunk_bytes_waiting};
    }

    raft::WriteId finish();                          // all writes that were submitted
    void finish_snapshots(Instant now, Node& node);  // and all about snapshots, of which it tells the node
    void fetch_all(Instant now, Node& node);
    void crash();  // what is not finished is lost

    [[nodiscard]] Result<machine::Machine> machine_of(const wire::SnapshotManifest& manifest) const;

    struct Log {
        raft::EntryId start;  // the entry before the first
        std::vector<raft::Entry> entries;
        std::optional<wire::SnapshotManifest> snapshot;  // the one that counts
    };
    std::deque<raft::Write> writes;  // not finished yet
    std::vector<raft::LogFetch> fetches;
    Log log;                     // as submitted
    Log durable;                 // as finished
    raft::HardState hard_state;  // as finished
    std::map<wire::ChunkName, std::string> chunks;
    std::deque<std::pair<wire::SnapshotManifest, Index>> publications;  // not finished yet, as the next two
    std::deque<wire::SnapshotManifest> loads;
    std::deque<wire::ChunkName> reads;
    std::map<std::uint64_t, wire::SnapshotManifest> loaded;  // that a write may install
    std::optional<std::string> corrupt;
    std::string offsite_copies;
    std::uint64_t used_bytes = 0;
    std::uint64_t free_bytes = std::uint64_t{1} << 40;
    std::uint64_t chunk_bytes_waiting = 0;
    bool held = false;
    bool keeps_spares = true;
    int purges_begun = 0;
    std::optional<std::uint64_t> finishing_purge;
    int purges_to_repeat = 0;
    std::uint64_t purged = 0;

  private:
    void change(Log& log, const raft::Write& write) const;
};

class FakeTransport final : public Transport {
  public:
    struct Frame {
        NodeId to;
        std::string bytes;
        Lane lane = Lane::control;
    };
    void send(NodeId to, std::string frame, Lane lane) override;
    void connect(std::span<const Member> nodes) override { links.assign(nodes.begin(), nodes.end()); }

    std::vector<Member> links;
    std::deque<Frame> frames;  // not delivered yet
    std::vector<Frame> sent;   // all of them
};

class FakeReplies final : public Replies {
  public:
    void send(const Route& route, std::string body) override;
    [[nodiscard]] bool has_room(const Route& route, std::size_t /*bytes*/) const override {
        return !deaf.contains(std::string(route.address.view()));
    }
    [[nodiscard]] bool take_loss(const Route& route) override {
        return lossy.erase(std::string(route.address.view())) > 0;
    }
    [[nodiscard]] bool is_open(const Route& route) const override {
        return !closed.contains(std::string(route.address.view()));
    }
    [[nodiscard]] bool pile_up() const override { return piles_up; }
    bool piles_up = false;
    std::map<std::string, std::vector<wire::Reply>> by_address;
    std::set<std::string> lossy;  // addresses that have lost a reply
    std::set<std::string> deaf;   // addresses whose clients leave much unread
    std::set<std::string> closed;
    std::size_t frames = 0;
    std::function<void()> on_send = [] {};
    // A frame for which this returns true is not decoded.
    std::function<bool(const Route&, const std::string&)> take_frame;
};

class Cluster {
  public:
    explicit Cluster(int size, std::uint64_t in_flight_requests_max = 65'536);
    // What `config` says of one node in particular is not used. The founder `witness` is one, unless that is
    // 0.
    Cluster(int size, Config config, int witness = 0);

    // Lets every node take its turns, frames arrive and disks finish, until nothing moves.
    void settle();
    void advance(Duration time);                // in steps of a millisecond, settling after each
    void skip(Duration time) { now_ += time; }  // in which no node runs
    void step();           // a millisecond, in which frames go one hop and each node has one turn
    void elect(int node);  // by silence: only this node's clock runs
    int join();            // starts one more node, that nobody knows yet; its number
    // As after a crash; what it had sent and was not delivered is lost.
    void restart(int node);

    void request(int node, const std::string& address, const wire::Request& request, bool single = false);
    // The reply to the request of this id, once; aborts the test's expectations when there is none.
    [[nodiscard]] std::vector<wire::Reply> replies(int node, const std::string& address);

    [[nodiscard]] Config& config() { return config_; }  // of the nodes that start from now on

    void cut(int node) { cut_.insert(node); }
    void cut_link(int from, int to) { cut_links_.emplace(from, to); }
    void heal() {
        cut_.clear();
        cut_links_.clear();
    }
    void set_round_trip(Duration round_trip) { delay_ = round_trip / 2; }  // not for elect()

    // The frames with such a body that a node has sent, in this life and earlier ones, lost or not.
    template <class Body>
    [[nodiscard]] std::vector<std::string> sent(int node) const;
    void deliver(int to, const std::string& frame) { node(to).peer_frame(now_, frame); }
    [[nodiscard]] std::string frame(int from, int to, const wire::PeerBody& body) const;

    [[nodiscard]] Node& node(int i) { return *members_.at(static_cast<std::size_t>(i - 1))->node; }
    [[nodiscard]] FakeDisk& disk(int i) { return members_.at(static_cast<std::size_t>(i - 1))->disk; }
    [[nodiscard]] FakeTransport& transport(int i) {
        return members_.at(static_cast<std::size_t>(i - 1))->transport;
    }
    [[nodiscard]] FakeReplies& reply_port(int i) {
        return members_.at(static_cast<std::size_t>(i - 1))->replies;
    }
    [[nodiscard]] Instant now() const { return now_; }
    [[nodiscard]] ClusterId cluster() const { return ClusterId{7}; }

  private:
    struct OneNode {
        FakeDisk disk;
        FakeTransport transport;
        FakeReplies replies;
        std::uint64_t lives = 0;
        std::unique_ptr<Node> node;
    };
    void start(int node);
    bool move_once();

    Config config_;  // what is the same for all
    std::vector<Member> founders_;
    NodeId witness_;
    std::vector<std::unique_ptr<OneNode>> members_;
    std::set<int> cut_;
    std::set<std::pair<int, int>> cut_links_;
    Duration delay_{};
    std::deque<std::pair<Instant, FakeTransport::Frame>> delayed_;  // with their times of arrival
    Instant now_{std::chrono::seconds{1}};
};

template <class Body>
std::vector<std::string> Cluster::sent(int node) const {
    std::vector<std::string> frames;
    for (const auto& frame : members_.at(static_cast<std::size_t>(node - 1))->transport.sent) {
        const auto decoded = wire::decode_peer_frame(frame.bytes);
        if (decoded.ok() && std::holds_alternative<Body>(decoded->body)) frames.push_back(frame.bytes);
    }
    return frames;
}

// Code::ok for any other reply.
[[nodiscard]] inline Error error_in(const wire::Reply& reply) {
    const auto* error = std::get_if<Error>(&reply.body);
    return error == nullptr ? Error{Code::ok, {}} : *error;
}
// Code::internal unless there is exactly one.
[[nodiscard]] inline Error error_in(const std::vector<wire::Reply>& replies) {
    if (replies.size() != 1) return {Code::internal, std::to_string(replies.size()) + " answers"};
    return error_in(replies[0]);
}

// The end of a write, as its client sees it; there is one at most.
struct End {
    Code code = Code::ok;
    std::string message;
    Revision revision;
};
[[nodiscard]] std::optional<End> end_of(Cluster& cluster, int node, const std::string& address);

// How often the key was put, as this node has it; 0 when it is not there.
[[nodiscard]] std::uint64_t version_of(Cluster& cluster, int node, std::string_view key);

wire::Request put(std::uint64_t id, std::string_view key, std::string_view value, std::uint64_t client = 0,
                  std::uint64_t sequence = 0);
wire::Request get(std::uint64_t id, std::string_view key, bool serializable = false);

}  // namespace kvbus::node::testing
