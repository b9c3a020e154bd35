// Serves the chunks of the current snapshot to lagging members and backup clients. Owned by the loop thread.
#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "base/time.h"
#include "node/pending.h"
#include "node/ports.h"
#include "wire/peer_frames.h"

namespace kvbus::node {

class SnapshotHolder {
  public:
    // A member counts as fetching for `timeout` after each of its requests.
    SnapshotHolder(Duration timeout, const wire::SnapshotManifest* manifest);

    void make_current(const wire::SnapshotManifest& manifest);

    struct BackupClient {
        Requester requester;
        machine::Level reads;
    };
    using Fetcher = std::variant<NodeId, BackupClient>;

    enum class Asked : std::uint8_t {
        waits,      // The disk is reading the chunk, and Snapshots::chunk_read() will reply.
        gone,       // The snapshot was replaced. The caller replies at once.
        queue_full  // The queue is full. The fetcher will retry.
    };
    [[nodiscard]] Asked asked(Instant now, const Fetcher& from, const wire::ChunkName& chunk, Disk& disk);
    // Removes and returns the fetchers that wait for this chunk.
    [[nodiscard]] std::vector<Fetcher> waiting_for(const wire::ChunkName& chunk);
    [[nodiscard]] wire::ChunkReply reply_with(const wire::SnapshotChunk& chunk) const;  // Copies no bytes.

    // The manifest has been given to a client, which will fetch the chunks.
    void promised(Instant now) { backed_up_until_ = now + client_timeout; }
    [[nodiscard]] const std::string& manifest_for(machine::Level client_reads) const;
    [[nodiscard]] bool is_guard(const wire::ChunkName& chunk) const {
        return guards_[0] == chunk || guards_[1] == chunk;
    }

    [[nodiscard]] bool is_backed_up(Instant now) const { return now < backed_up_until_; }
    [[nodiscard]] bool is_fetched(Instant now) const {
        return now < fetched_until_ || now < backed_up_until_;
    }

    // Clients get more time than members, since their link may be slow, or an operator may restart them.
    static constexpr Duration client_timeout = std::chrono::seconds{15};

  private:
    [[nodiscard]] bool holds(std::uint64_t snapshot) const { return snapshot != 0 && snapshot == id_; }

    void postpone_next(Instant now, const Fetcher& from, const wire::ChunkName& chunk);

    struct Waiting {
        Fetcher fetcher;
        wire::ChunkName chunk;
    };
    Duration timeout_;
    std::uint64_t id_ = 0;
    wire::ChunkName last_;
    std::string manifest_;
    machine::Level level_;
    std::string portable_manifest_;  // wire/portable_manifest.h
    // Also keeps the previous guard, which clients fetch after the last chunk has released the snapshot.
    std::array<std::optional<wire::ChunkName>, 2> guards_;
    std::vector<Waiting> waiting_;
    Instant fetched_until_{};    // Members extend this time.
    Instant backed_up_until_{};  // Clients extend this time.
};

}  // namespace kvbus::node
