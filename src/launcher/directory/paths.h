// Operations on paths that the parts of the data directory share. Any thread.
#pragma once

#include <cstdio>
#include <filesystem>

#include <fcntl.h>

#include "base/descriptor.h"
#include "storage/data_dir.h"

namespace kvbus::launcher {

// A dangling link counts as present.
inline bool is_present(const std::filesystem::path& path) {
    std::error_code unknown;
    return std::filesystem::exists(std::filesystem::symlink_status(path, unknown));
}

inline void remove_tree(const std::filesystem::path& path) {
    std::error_code ignored;
    std::filesystem::remove_all(path, ignored);
}

inline Result<void> rename_durably(const std::filesystem::path& from, const std::filesystem::path& to,
                                   unsigned flags = 0) {
    if (renameat2(AT_FDCWD, from.c_str(), AT_FDCWD, to.c_str(), flags) != 0)
        return system_failure("move " + from.native() + " to " + to.native());
    const Result<void> synced = storage::sync_directory(to.parent_path());
    return synced ? storage::sync_directory(from.parent_path()) : synced;
}

}  // namespace kvbus::launcher
