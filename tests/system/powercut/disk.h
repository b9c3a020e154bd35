// The disk of a node whose power can be cut: a directory, and what system/powercut/remember.cc notes of it
// while the node runs. One thread.
//
// A cut leaves what was synced, and any part of the rest, as filesystems do:
// - of a file that grew, any of the pages behind its last sync, zeros in place of the others, and any size up
//   to the one that it had; in the block that was synced in part, any of the sectors;
// - of a small file that was overwritten, the old content or the new one;
// - of a larger file that was overwritten, in each sector the old bytes or the new ones;
// - the names of files as they were at any moment since the last sync of any file: a journal keeps their
// order.
//   When `is_strict`, only those that an fsync of their directory vouches for: POSIX promises no more.
#pragma once

#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

#include "base/random.h"

namespace kvbus::powercut {

class Disk {
  public:
    // A new one, at `dir`, with `dir`.memory beside it.
    Disk(std::filesystem::path dir, bool is_strict);

    [[nodiscard]] std::filesystem::path data_dir() const { return dir_ / "data"; }
    [[nodiscard]] std::vector<std::string> environment() const;  // of the node

    // Of files since the last cut.
    [[nodiscard]] std::uint64_t syncs() const;

    // What the next start meets, of which a part was lost.
    struct Left {
        bool has_torn_record = false;  // at the end of the log
        bool is_in_segment = false;
        bool has_torn_snapshot = false;
    };
    // The node must have ended.
    Left cut(Random& random);

    void clear();
    void remember_all() const;  // What is on the disk now is durable.

  private:
    std::filesystem::path dir_;
    std::filesystem::path memory_;
    bool is_strict_;
};

}  // namespace kvbus::powercut
