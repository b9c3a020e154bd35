// The lines of an export, for `kvctl export` and the console.
#pragma once

#include <string>
#include <vector>

#include <kvbus/client.h>

namespace kvbus::kvctl {

// The lease of a record decides how long it lives, so its own ttl is cleared. Adds the keys whose lease has
// ended to `unleased`.
[[nodiscard]] Result<std::string> export_lines(Client& client, std::vector<KeyValue>& page, bool text,
                                               std::uint64_t& unleased);

}  // namespace kvbus::kvctl
