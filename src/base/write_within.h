// Writes with a timeout to a pipe, terminal or socket whose reader may have stalled. Any thread. It starts no
// thread, so the client library can use it.
#pragma once

#include <string_view>

#include "base/time.h"

namespace kvbus {

// The timeout for the final message of a process that exits.
constexpr Duration last_words_max = std::chrono::seconds{2};

// Returns false on a timeout, or if the reader has gone. It never raises SIGPIPE.
bool write_within(int fd, std::string_view text, Duration at_most);

// Returns the prefix that one write() takes without blocking once poll() reports the descriptor writable. The
// prefix has whole lines unless one exceeds PIPE_BUF, so that other processes' output does not split them.
[[nodiscard]] std::string_view next_part(std::string_view text);

}  // namespace kvbus
