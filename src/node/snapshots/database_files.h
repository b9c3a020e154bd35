// The databases in etcd's format that are being read from this node's memory, for `etcdctl snapshot save` and
// for the export of kvbus-etcd. Owned by the loop thread.
//
// Invariant: all files are closed before the state machine is replaced. At most one file collects its view,
// and none does while a snapshot is taken, since the machine has one image at a time.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "bolt/etcd/database_writer.h"
#include "node/node.h"
#include "node/replica.h"
#include "wire/database_pieces.h"

namespace kvbus::node {

class DatabaseFiles {
  public:
    DatabaseFiles(const Config& config, Replica& replica) : config_(config), replica_(replica) {}

    [[nodiscard]] bool contains(std::uint64_t id) const { return files_.contains(id); }
    // The file gets the state of this or of a later iteration. Errors: overloaded.
    [[nodiscard]] Result<void> open(Instant now, std::uint64_t id, std::string tag = {});
    // `offset` is that of the last piece, or its end. Errors: invalid_argument, too_large.
    [[nodiscard]] Result<const wire::DatabasePiece*> read(Instant now, std::uint64_t id,
                                                          std::uint64_t offset);
    void close(std::uint64_t id) { files_.erase(id); }
    void close_all() { files_.clear(); }

    [[nodiscard]] bool awaits_image() const;
    [[nodiscard]] bool has_image() const;
    void turn(Instant now, bool may_begin_image);
    [[nodiscard]] Instant deadline() const { return deadline_; }

  private:
    enum class FileState : std::uint8_t {
        waiting,    // The machine's image is not free yet.
        preparing,  // The writer collects its view, and lays the file out.
        readable,   // The file's size is known, and pieces may be read.
        failed,     // The view needed more memory than it may have.
    };
    struct File {
        Instant expires;
        std::string tag;
        FileState state = FileState::waiting;
        std::unique_ptr<bolt::DatabaseWriter> writer{};  // Null while the file waits, or has failed.
        std::uint64_t offset = 0;                        // `piece` begins there.
        wire::DatabasePiece piece{};
    };
    static void check_memory(File& file);

    const Config& config_;
    Replica& replica_;
    std::map<std::uint64_t, File> files_;
    Instant deadline_ = never;
};

}  // namespace kvbus::node
