#include "storage/archive/segments.h"

#include <algorithm>

namespace kvbus::storage {

Result<std::vector<ArchiveSegment>> list_archive(const std::filesystem::path& dir) {
    std::vector<ArchiveSegment> segments;
    std::error_code error;
    for (std::filesystem::directory_iterator file(dir, error), end; !error && file != end;
         file.increment(error)) {
        std::error_code gone;
        const auto name = wire::segment_name_of(file->path().filename().native());
        if (name) segments.push_back({*name, file->path(), file->last_write_time(gone)});
    }
    if (error) return Error{Code::io, "the archive " + dir.native() + " cannot be read: " + error.message()};
    std::ranges::sort(segments, {}, &ArchiveSegment::name);
    return segments;
}

}  // namespace kvbus::storage
