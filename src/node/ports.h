// What a node needs from the outside: interfaces with two implementations each, the real one and the
// simulated one. All calls come from the loop thread; none blocks; results come back through node/node.h.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <kvbus/inspect.h>
#include <kvbus/types.h>

#include "base/blob.h"
#include "machine/machine.h"
#include "raft/core.h"
#include "wire/snapshot.h"

namespace kvbus {
class OverloadLog;
}

namespace kvbus::node {

// Where a frame came from, and where an answer to a client goes.
struct Route {
    Blob address;         // the sender's key, its host, and an envelope that is opaque to the node
    bool single = false;  // one reply per frame (a REQ socket); otherwise replies may share a frame
    std::uint8_t key_bytes = 0;
    std::uint8_t host_bytes = 0;
    bool is_in_process = false;
    bool is_of_api = false;        // a session of etcd's API in this process, and no relayed client
    std::uint32_t connection = 0;  // OpenConnection::id; 0: not known

    // Empty at a port without keys.
    [[nodiscard]] std::string_view key() const {
        return key_bytes == 0 ? "" : address.view().substr(0, key_bytes);
    }
    // Empty at a node without keys.
    [[nodiscard]] std::string_view host() const { return address.view().substr(key_bytes, host_bytes); }
    [[nodiscard]] std::string_view envelope() const { return address.view().substr(key_bytes + host_bytes); }
};

enum class Port : std::uint8_t { clients, nodes };

// What becomes of a connection that has proved its key.
enum class Admission : std::uint8_t {
    admitted,
    not_yet,  // the node may be behind, and the other side tries again
    refused,
};

// Bulk goes beside everything else, so that it delays no heartbeat.
// Forwarded writes and their replies share the connection of control, but not its send budget.
enum class Lane : std::uint8_t { control, bulk, forwarded };

// Sends to other nodes. Lossy by contract: a frame may be lost, delayed, repeated or overtaken. But it is not
// delayed by minutes: a session that was idle for machine::Limits::session_idle_max is forgotten, and with it
// what was applied.
class Transport {
  public:
    virtual ~Transport() = default;
    virtual void send(NodeId to, std::string frame, Lane lane) = 0;
    // From now on exactly these are to be reachable, at their peer_url. What is sent to others is lost.
    virtual void connect(std::span<const Member> nodes) = 0;
    // The node does not answer, so another process may have its former address.
    virtual void resolve_again(NodeId /*node*/) {}
};

struct PurgeReport {
    std::uint64_t number = 0;
    raft::EntryId log_start;
    bool is_complete = false;  // If not, a file is still in use, and finish_purge() has to be repeated.
};

// Stores the log and snapshots. Everything is carried out in the order of submission; writes are reported to
// Node::persisted() as they become durable. A write that fails ends the process: what is on disk is no longer
// known.
//
// A snapshot is a number of chunks. At most one is current: the last one that was published, or that a write
// installed; the chunks of the one before go then. A restart keeps only the current one.
class Disk {
  public:
    virtual ~Disk() = default;
    virtual void submit(raft::Write write) = 0;    // then_send is empty: promises stay with the node
    virtual void fetch(raft::LogFetch fetch) = 0;  // reported to Node::fetched()

    // Of a snapshot that is not current yet. Durable at the latest when it is published or loaded.
    virtual void store(wire::SnapshotChunk chunk) = 0;
    // The same for a plain chunk, which the disk may compress. read() then returns it so.
    virtual void compress_and_store(wire::SnapshotChunk chunk) { store(std::move(chunk)); }
    // It becomes current, and the log up to `drop_through`, which it covers, is gone: at once or not at all.
    // Reported to Node::published(). Or the disk had no room for all its chunks: it never becomes current,
    // its chunks are gone, and Node::unpublished() is called.
    virtual void publish(wire::SnapshotManifest manifest, Index drop_through) = 0;
    // Makes received chunks durable, checks them all and builds the machine: for Node::loaded(). A write may
    // then install the snapshot. An error when the disk had no room for it.
    virtual void load(wire::SnapshotManifest manifest) = 0;
    // The same, but the reported machine may be empty, so that the check takes no memory.
    virtual void verify(wire::SnapshotManifest manifest) { load(std::move(manifest)); }
    // The log waits for the queued chunks, so they may have the disk to themselves.
    virtual void hurry_chunks() {}
    virtual void discard(std::uint64_t snapshot) = 0;  // the chunks of one that is not current
    virtual void read(wire::ChunkName chunk) = 0;      // of the current one; for Node::chunk_read()

    // Whether unused files may stay for reuse. It is called in each turn.
    virtual void keep_spares(bool /*keeps*/) {}

    // The two steps of disk/purge.h. Later entries go into files that hold no earlier ones.
    virtual void begin_purge() {}
    // Drops the log from before begin_purge(), which the current snapshot covers, and removes its files.
    // Reported to Node::purged(). Once that is complete, the next start has `number` as Boot::purged.
    virtual void finish_purge(std::uint64_t /*number*/) {}

    // That this node's state was found to differ from the others', and how; or no longer. What the process
    // starts with next time: Boot::corrupt.
    virtual void mark_corrupt(std::optional<std::string> why) = 0;

    // What the next process starts with: Boot::offsite_copies. It may be lost on a full disk.
    virtual void mark_offsite_copies(std::string /*text*/) {}

    // Ends a machine that an installed one replaced, beside the loop: a large one takes long.
    virtual void dispose(machine::Machine machine) = 0;

    // Fewer are as little room as less than --disk-free-min.
    static constexpr std::uint64_t free_files_min = 64;

    struct Usage {
        std::uint64_t bytes = 0;                // taken by the log and snapshots
        std::uint64_t free_bytes = 0;           // left on its filesystem, but for what the log has in reserve
        std::uint64_t free_files = 0;           // that its filesystem still takes
        std::uint64_t syncs = 0;                // since start
        std::uint64_t chunk_bytes_waiting = 0;  // exact: queued and not stored yet
        std::uint64_t chunk_bytes_stored = 0;   // since start, after compression
    };
    [[nodiscard]] virtual Usage usage() const = 0;  // a recent figure, without I/O
};

// The address of the sessions through which etcd's API reaches its own node.
constexpr std::string_view in_process_address = "in-process";

struct OpenConnection {
    std::uint32_t id = 0;
    Instant began{};
    std::string key{};  // known from its first message on
    std::uint64_t bytes_in = 0;
    std::uint64_t bytes_unread = 0;
};

// Answers clients.
class Replies {
  public:
    virtual ~Replies() = default;
    virtual void send(const Route& route, std::string body) = 0;
    // Whether an answer of about this size may be sent. Not when the client leaves earlier ones unread, nor a
    // large one when all clients together leave too much.
    [[nodiscard]] virtual bool has_room(const Route& /*route*/, std::size_t /*bytes*/) const { return true; }

    // False only if the route's connection is known to have closed.
    [[nodiscard]] virtual bool is_open(const Route& /*route*/) const { return true; }
    // Whether this turn has sent to a client that has much left to read.
    [[nodiscard]] virtual bool pile_up() const { return false; }

    // Whether a reply to this connection was dropped since the last call.
    [[nodiscard]] virtual bool take_loss(const Route& /*route*/) { return false; }

    virtual void conserve_memory(bool /*conserves*/) {}  // has_room() allows less meanwhile
    [[nodiscard]] virtual std::uint64_t buffered_bytes() const { return 0; }
    [[nodiscard]] virtual std::vector<OpenConnection> connections() const { return {}; }
    [[nodiscard]] virtual std::string address_of(std::uint32_t /*connection*/) const {
        return {};
    }                                                                                 // empty: it is gone
    [[nodiscard]] virtual bool close(std::uint32_t /*connection*/) { return false; }  // false: it is gone
};

// The connections of etcd's API in this process. Their ids differ from those of Replies.
class ApiClients {
  public:
    virtual ~ApiClients() = default;
    [[nodiscard]] virtual std::size_t count() const = 0;
    [[nodiscard]] virtual std::vector<ClientConnection> list(Instant now) const = 0;
    [[nodiscard]] virtual std::uint64_t queued_calls() const = 0;
    [[nodiscard]] virtual const OverloadLog& overload() const = 0;
    virtual void note_user(std::uint32_t connection, std::string_view name) = 0;  // of its latest token
    // Returns the client's address, or nothing if there is no such connection.
    [[nodiscard]] virtual std::optional<std::string> close(std::uint64_t connection) = 0;
};

// The memory of the process around a node.
class ProcessMemory {
  public:
    virtual ~ProcessMemory() = default;
    // The resident anonymous bytes. Freed memory goes back to the system first, if that seems worthwhile;
    // `in_use` is what the node can account for.
    [[nodiscard]] virtual std::uint64_t measure(std::uint64_t in_use, bool is_under_pressure) = 0;
    virtual void return_freed() = 0;
};

}  // namespace kvbus::node
