// Detects that files have changed and then settled, so that their writer has likely finished. It polls, since
// a mounted secret changes through a symbolic link that inotify would not follow. One thread.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <vector>

#include "base/time.h"

namespace kvbus::etcd {

class FileWatch {
  public:
    explicit FileWatch(std::vector<std::string> paths) : paths_(std::move(paths)) {}

    // Returns true once for each change. Call it a few times a second.
    [[nodiscard]] bool has_settled_change(Instant now);

  private:
    using Versions = std::vector<std::array<std::int64_t, 4>>;  // inode, size, and time of the last change

    [[nodiscard]] Versions versions() const;

    std::vector<std::string> paths_;
    Versions seen_ = versions();
    Instant settled_at_ = never;
};

}  // namespace kvbus::etcd
