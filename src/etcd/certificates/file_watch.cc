#include "etcd/certificates/file_watch.h"

#include <sys/stat.h>

namespace kvbus::etcd {

FileWatch::Versions FileWatch::versions() const {
    Versions all;
    for (const std::string& path : paths_) {
        struct stat file {};
        if (stat(path.c_str(), &file) == 0)
            all.push_back({static_cast<std::int64_t>(file.st_ino), file.st_size, file.st_ctim.tv_sec,
                           file.st_ctim.tv_nsec});
    }
    return all;
}

bool FileWatch::has_settled_change(Instant now) {
    constexpr Duration settle_time = std::chrono::milliseconds{400};  // It spans at least one further poll.
    if (Versions current = versions(); current != seen_) {
        seen_ = std::move(current);
        settled_at_ = now + settle_time;
    }
    if (now < settled_at_) return false;
    settled_at_ = never;
    return true;
}

}  // namespace kvbus::etcd
