// Small files in the data directory that a node must heed at its next start. One thread at a time.
#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>

#include <kvbus/error.h>

namespace kvbus::storage {

enum class Mark : std::uint8_t {
    corrupt,  // its state was found to differ from the others'; stays until that compared equal again
    removed,  // it is no member of its cluster any more; stays for good
    purged,   // has the number of its last complete purge (node/disk/purge.h)
    offsite,  // lists the off-site copies that it expects (node/offsite/copies.h)
};

// Why the node is marked, if it is. Errors: io.
[[nodiscard]] Result<std::optional<std::string>> read_mark(const std::filesystem::path& dir, Mark mark);

// Durable when it returns. None: the mark goes. Errors: no_space, io.
[[nodiscard]] Result<void> write_mark(const std::filesystem::path& dir, Mark mark,
                                      const std::optional<std::string>& why);

}  // namespace kvbus::storage
