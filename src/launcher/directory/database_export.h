// Writes the state of a stopped member into member/snap/db, since the guides of etcd and Kubernetes take a
// copy of that file for a backup. One thread at a time.
//
// Invariant: the file is never older than the node's data. An export has a tag, which is a random number
// and its Origin, and db.placeholder-TAG lies beside it. That tells the export from any other database.
// The next start renames the placeholder over the export, which takes one step and works on a full disk.
#pragma once

#include <filesystem>
#include <optional>

#include <kvbus/error.h>
#include <kvbus/types.h>

#include "base/ids.h"
#include "base/time.h"
#include "net/descriptor.h"

namespace kvbus::node {
struct FinalState;
}  // namespace kvbus::node

namespace kvbus::launcher {

class DatabaseExport {
  public:
    // `snap` is the directory member/snap.
    [[nodiscard]] static bool is_in(const std::filesystem::path& snap);
    [[nodiscard]] static bool is_being_written(const std::filesystem::path& snap);
    struct Origin {
        ClusterId cluster;
        Index index;
        std::uint64_t epoch = 0;
    };
    // Returns nothing without an export, or for one from before release 0.25.
    [[nodiscard]] static std::optional<Origin> origin_of(const std::filesystem::path& snap);
    // Discards the last export, or moves it to `kept`, and deletes the files of an interrupted one. Errors:
    // io.
    [[nodiscard]] Result<void> reset(const std::filesystem::path& snap,
                                     const std::filesystem::path& kept = {});

    // Writes into the directory of reset(), even if a script has moved it and restored another one in its
    // place. After an error the file is unchanged. Errors: unsupported, timeout, no_space, io.
    [[nodiscard]] Result<void> write(node::FinalState state, Duration timeout) const;

  private:
    Descriptor snap_;
};

}  // namespace kvbus::launcher
