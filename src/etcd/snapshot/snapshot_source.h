// The bytes of one snapshot of etcd: a database that a node writes from its memory, and then its SHA-256.
// Used by one worker at a time. The call and its worker share it, and the last of them ends the snapshot.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "bolt/etcd/database_writer.h"
#include "etcd/rpc/call.h"
#include "machine/machine.h"
#include "wire/database_pieces.h"

struct evp_md_ctx_st;

namespace kvbus::etcd {

// The state of a node before release 0.27, which cannot write etcd's format itself. Only a separate kvetcd
// meets such a node.
struct CopiedState {
    machine::Machine machine;
    std::vector<NodeId> voters;
};

class SnapshotSource {
  public:
    explicit SnapshotSource(std::atomic<int>& count);  // It counts itself there while it exists.
    ~SnapshotSource();

    // The bytes are empty at the end. As in etcd, the hash is a piece of its own.
    [[nodiscard]] Result<wire::DatabasePiece> next(const Caller& caller);
    [[nodiscard]] std::uint64_t bytes_left() const { return last_.file_bytes - request_.offset; }

  private:
    [[nodiscard]] Result<wire::DatabasePiece> open(const Caller& caller);
    [[nodiscard]] Result<wire::DatabasePiece> open_copy(const Caller& caller, const BackupOptions& options);
    [[nodiscard]] Result<wire::DatabasePiece> read(const Caller& caller);
    void close(Client& client);  // Lets the node free the file at once.

    std::atomic<int>& count_;
    std::string endpoint_;  // This node has the file open.
    wire::DatabaseRequest request_;
    wire::DatabasePiece last_;                                       // Its bytes are not kept.
    std::unique_ptr<evp_md_ctx_st, void (*)(evp_md_ctx_st*)> hash_;  // It is null after the last piece.
    std::optional<CopiedState> copy_;
    std::optional<bolt::DatabaseWriter> writer_of_copy_;
    std::unique_ptr<Client> closer_;  // It has the caller's identity, and outlives the call.
};

}  // namespace kvbus::etcd
