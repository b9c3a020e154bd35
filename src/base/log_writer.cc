#include "base/log_writer.h"

#include <atomic>
#include <cerrno>
#include <mutex>
#include <utility>

#include <poll.h>
#include <sys/uio.h>
#include <unistd.h>

#include "base/background.h"
#include "base/clock.h"
#include "base/wake.h"
#include "base/write_within.h"

namespace kvbus {
namespace {

// The writer retries a failed write, and checks for a reader, at this interval.
constexpr int retry_interval_ms = 1000;

bool ready(int fd, short events, int at_most_ms) {
    pollfd waited{.fd = fd, .events = events, .revents = 0};
    return poll(&waited, 1, at_most_ms) > 0;
}

// Writes at the end of the file even without O_APPEND, so that truncating the log leaves no hole.
ssize_t append(int fd, std::string_view text) {
    const iovec part{const_cast<char*>(text.data()), text.size()};
    constexpr off_t at_file_position = -1;
    const ssize_t written = pwritev2(fd, &part, 1, at_file_position, RWF_APPEND);
    if (written >= 0 || (errno != EOPNOTSUPP && errno != ENOSYS && errno != EINVAL)) return written;
    return write(fd, text.data(), text.size());
}

}  // namespace

struct LogWriter::State {
    State(int descriptor, Options given) : fd(descriptor), options(std::move(given)) {}

    void run();
    void await_reader();
    void take(std::string& text);
    std::size_t write_out(std::string_view text);

    const int fd;
    const Options options;
    Wake wake;
    std::mutex mutex;                        // Guards `waiting` and `lost`, and is never held during a write.
    std::string waiting;                     // lines that the thread has not taken yet
    std::uint64_t lost = 0;                  // lines dropped because `waiting` was full
    std::atomic<std::size_t> unwritten = 0;  // bytes, including those that the thread has taken
    std::atomic<bool> refused = false;       // the last write failed
    std::atomic<bool> abandoned = false;
};

LogWriter::LogWriter(int fd, Options options) : state_(std::make_shared<State>(fd, std::move(options))) {
    run_in_background([state = state_] { state->run(); });
}

LogWriter::~LogWriter() {
    state_->abandoned = true;
    state_->wake.wake();
}

void LogWriter::write(std::string_view line) {
    State& state = *state_;
    bool was_empty = false;
    {
        const std::lock_guard lock(state.mutex);
        if (state.lost > 0 || state.waiting.size() + line.size() > state.options.bytes_max) {
            ++state.lost;  // Lost lines are consecutive, so that one line can report them.
            return;
        }
        was_empty = state.waiting.empty();
        state.waiting += line;
        state.unwritten += line.size();
    }
    if (was_empty) state.wake.wake();
}

void LogWriter::finish(Duration at_most) {
    State& state = *state_;
    const Instant until = monotonic_now() + at_most;
    state.refused = false;
    state.wake.wake();
    while (state.unwritten > 0 && !state.refused && monotonic_now() < until)
        poll(nullptr, 0, 1);
}

// --- the thread --------------------------------------------------------------------------------------------

void LogWriter::State::run() {
    std::string text;
    while (!abandoned) {
        await_reader();  // also when there is nothing to write: libraries write to stderr, too
        if (ready(wake.fd(), POLLIN, retry_interval_ms)) wake.clear();
        take(text);
        text.erase(0, write_out(text));
    }
}

void LogWriter::State::await_reader() {
    if (ready(fd, POLLOUT, 0)) return;
    options.on_stuck(true);
    while (!abandoned && !ready(fd, POLLOUT, retry_interval_ms)) {
    }
    options.on_stuck(false);
}

// Takes nothing until the previous text is written, which bounds the buffered bytes.
void LogWriter::State::take(std::string& text) {
    if (!text.empty()) return;
    const std::lock_guard lock(mutex);
    text = std::exchange(waiting, {});
    if (lost == 0) return;
    const std::string line = options.lost_line(std::exchange(lost, 0));
    text += line;
    unwritten += line.size();
}

// Returns the number of bytes written.
std::size_t LogWriter::State::write_out(std::string_view text) {
    const std::size_t size = text.size();
    while (!text.empty() && !abandoned) {
        await_reader();
        const ssize_t written = append(fd, next_part(text));
        if (written >= 0) {
            text.remove_prefix(static_cast<std::size_t>(written));
            unwritten -= static_cast<std::size_t>(written);
        } else if (errno != EINTR && errno != EAGAIN) {
            refused = true;
            break;
        }
    }
    return size - text.size();
}

}  // namespace kvbus
