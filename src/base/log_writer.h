// Writes a log on its own thread, so that a slow reader or a full disk never blocks a caller. Up to
// `bytes_max` are buffered. Further lines are dropped, and one line reports their number. Any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "base/time.h"

namespace kvbus {

class LogWriter {
  public:
    // Both are called on the writer's thread.
    struct Options {
        std::function<std::string(std::uint64_t lost)> lost_line;  // ends with a line break
        std::function<void(bool stuck)> on_stuck = [](bool) {};  // Reports that the reader stalls or resumes.
        std::size_t bytes_max = 1 << 20;
    };

    // Does not own the descriptor, and needs it for as long as the process lasts.
    LogWriter(int fd, Options options);
    ~LogWriter();  // Discards unwritten lines without waiting.
    LogWriter(const LogWriter&) = delete;
    LogWriter& operator=(const LogWriter&) = delete;

    void write(std::string_view line);  // with its line break

    // Waits until all lines are written, writing fails, or the time is up. It is async-signal-safe.
    void finish(Duration at_most);

  private:
    struct State;
    std::shared_ptr<State> state_;  // shared with the thread, which may be stuck for good
};

}  // namespace kvbus
