// The segments in the directory of an archive (wire/archive.h). Any thread.
#pragma once

#include <filesystem>
#include <vector>

#include <kvbus/error.h>

#include "wire/archive.h"

namespace kvbus::storage {

struct ArchiveSegment {
    wire::SegmentName name;
    std::filesystem::path path;
    std::filesystem::file_time_type modified;
};

// Sorts by cluster and first entry, and ignores other files. Errors: io.
[[nodiscard]] Result<std::vector<ArchiveSegment>> list_archive(const std::filesystem::path& dir);

}  // namespace kvbus::storage
