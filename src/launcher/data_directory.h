// The directory of --data-dir. Main thread.
//
//   kvbus/          the node's data
//   kvbus.run/      the Unix socket for kvctl; the member holds a lock on it
//   kvbus.member    the member's name and peer URL, for a start with other flags or without them
//   kvbus.former/   the node's data before the last --force-new-cluster
//
// Always: a directory with etcd's data is refused before anything is written.
#pragma once

#include <filesystem>
#include <string>

#include <kvbus/error.h>

#include "net/descriptor.h"
#include "wire/local/socket_directory.h"

namespace kvbus::launcher {

class DataDirectory {
  public:
    struct Identity {
        std::string name;
        std::string peer_url;
        friend bool operator==(const Identity&, const Identity&) = default;
    };

    // Only reads, unless a crash has interrupted force_new_cluster(). Errors: invalid_argument.
    [[nodiscard]] static Result<DataDirectory> inspect(const std::string& path);

    [[nodiscard]] std::filesystem::path node_dir() const { return path_ / "kvbus"; }
    [[nodiscard]] bool has_started_before() const;
    [[nodiscard]] bool is_restored() const;
    [[nodiscard]] Identity former_identity() const;  // empty: none is stored

    // Creates and locks the directory, and removes stale sockets. Errors: in_use, io.
    [[nodiscard]] Result<wire::SocketDirectory> claim();
    [[nodiscard]] Result<void> store_identity(const Identity& identity) const;

    // Replaces the node's data with the beginning of a new cluster. The process must have one thread. Errors:
    // io.
    [[nodiscard]] Result<void> force_new_cluster() const;

  private:
    explicit DataDirectory(std::filesystem::path path) : path_(std::move(path)) {}

    [[nodiscard]] Result<void> finish_replacement() const;

    std::filesystem::path path_;
    Descriptor lock_;
};

}  // namespace kvbus::launcher
