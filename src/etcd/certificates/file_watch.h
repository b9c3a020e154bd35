// Detects that files have changed and then settled, so that their writer has likely finished. It polls, since
// a mounted secret changes through a symbolic link that inotify would not follow. One thread.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <vector>

#include <sys/stat.h>

#include "base/time.h"

namespace kvbus::etcd {

class FileWatch {
  public:
    explicit FileWatch(std::vector<std::string> paths) : paths_(std::move(paths)) {}

    // Returns true once for each change. Call it a few times a second.
    [[nodiscard]] bool has_settled_change(Instant now) {
        constexpr Duration settle_time = std::chrono::milliseconds{400};  // Spans at least one further poll.
        if (Versions current = versions(); current != seen_) {
            seen_ = std::move(current);
            settled_at_ = now + settle_time;
        }
        if (now < settled_at_) return false;
        settled_at_ = never;
        return true;
    }

  private:
    using Versions = std::vector<std::array<std::int64_t, 4>>;  // inode, size, and time of the last change

    [[nodiscard]] Versions versions() const {
        Versions all;
        for (const std::string& path : paths_) {
            struct stat file {};
            if (stat(path.c_str(), &file) == 0)
                all.push_back({static_cast<std::int64_t>(file.st_ino), file.st_size, file.st_ctim.tv_sec,
                               file.st_ctim.tv_nsec});
        }
        return all;
    }

    std::vector<std::string> paths_;
    Versions seen_ = versions();
    Instant settled_at_ = never;
};

}  // namespace kvbus::etcd
