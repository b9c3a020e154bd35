#include "base/log.h"

#include <atomic>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include <fcntl.h>
#include <fmt/format.h>
#include <spdlog/pattern_formatter.h>
#include <spdlog/sinks/base_sink.h>
#include <spdlog/spdlog.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/check.h"
#include "base/escaping.h"
#include "base/log_writer.h"
#include "base/write_within.h"

namespace kvbus {
namespace {

// "Services may check whether their own file descriptors match", systemd.exec(5): children inherit the
// variable, but may have another stderr.
bool is_journal(int fd) {
    const char* const stream = std::getenv("JOURNAL_STREAM");
    struct stat status {};
    return stream != nullptr && fstat(fd, &status) == 0 &&
           fmt::format("{}:{}", status.st_dev, status.st_ino) == stream;
}

bool logs_to_journal() {
    static const bool answer = is_journal(STDERR_FILENO);
    return answer;
}

LogLevel level_of(spdlog::level::level_enum level) {
    switch (level) {
        case spdlog::level::trace:
        case spdlog::level::debug:
            return LogLevel::debug;
        case spdlog::level::info:
            return LogLevel::info;
        case spdlog::level::warn:
            return LogLevel::warn;
        default:
            return LogLevel::error;
    }
}

class JournalPriority final : public spdlog::custom_flag_formatter {
  public:
    void format(const spdlog::details::log_msg& message, const std::tm& /*time*/,
                spdlog::memory_buf_t& out) override {
        const std::string_view priority = journal_priority(level_of(message.level));
        out.append(priority.data(), priority.data() + priority.size());
    }
    [[nodiscard]] std::unique_ptr<custom_flag_formatter> clone() const override {
        return std::make_unique<JournalPriority>();
    }
};

class ZapLevel final : public spdlog::custom_flag_formatter {
  public:
    void format(const spdlog::details::log_msg& message, const std::tm& /*time*/,
                spdlog::memory_buf_t& out) override {
        constexpr std::string_view names[] = {"debug", "info", "warn", "error"};
        out.append(names[static_cast<std::size_t>(level_of(message.level))]);
    }
    [[nodiscard]] std::unique_ptr<custom_flag_formatter> clone() const override {
        return std::make_unique<ZapLevel>();
    }
};

// Any message may contain a client's text, so all are escaped here.
template <std::string (*escape)(std::string_view)>
class EscapedMessage final : public spdlog::custom_flag_formatter {
  public:
    void format(const spdlog::details::log_msg& message, const std::tm& /*time*/,
                spdlog::memory_buf_t& out) override {
        out.append(escape({message.payload.data(), message.payload.size()}));
    }
    [[nodiscard]] std::unique_ptr<custom_flag_formatter> clone() const override {
        return std::make_unique<EscapedMessage>();
    }
};

std::atomic<LogFormat> chosen_format = LogFormat::text;

const char* pattern() {
    if (chosen_format == LogFormat::json)
        return R"(%*{"time":"%Y-%m-%dT%H:%M:%S.%eZ","level":"%l","message":%J})";
    if (chosen_format == LogFormat::zap) return R"(%*{"level":"%Z","ts":"%Y-%m-%dT%H:%M:%S.%fZ","msg":%J})";
    if (chosen_format == LogFormat::json_and_zap)
        return R"(%*{"time":"%Y-%m-%dT%H:%M:%S.%eZ","level":"%l","message":%J,"ts":"%Y-%m-%dT%H:%M:%S.%fZ","msg":%J})";
    return logs_to_journal() ? "%*%l: %v" : "%Y-%m-%dT%H:%M:%S.%eZ %l: %v";
}

std::unique_ptr<spdlog::formatter> make_formatter() {
    // The journal stamps the time itself. Elsewhere it is UTC, so that the logs of all nodes can be compared.
    auto formatter = std::make_unique<spdlog::pattern_formatter>(spdlog::pattern_time_type::utc);
    formatter->add_flag<JournalPriority>('*').add_flag<ZapLevel>('Z');
    formatter->add_flag<EscapedMessage<json_string>>('J').add_flag<EscapedMessage<printable>>('v');
    formatter->set_pattern(pattern());
    return formatter;
}

// What writes the log, if a thread of its own does. Lives as long as the process: threads may log to its end.
std::atomic<LogWriter*> writer = nullptr;

struct LogCopy {
    int fd;
    LogWriter* writer = nullptr;
};
std::vector<LogCopy>& log_copies() {
    static auto* const copies = new std::vector<LogCopy>;
    return *copies;
}

class Stderr final : public spdlog::sinks::base_sink<std::mutex> {
  private:
    void sink_it_(const spdlog::details::log_msg& message) override {
        spdlog::memory_buf_t line;
        formatter_->format(message, line);
        for (const LogCopy& copy : log_copies()) {
            if (copy.writer != nullptr) {
                copy.writer->write({line.data(), line.size()});
            } else {
                write_within(copy.fd, {line.data(), line.size()}, last_words_max);
            }
        }
        if (LogWriter* const aside = writer) return aside->write({line.data(), line.size()});
        std::fwrite(line.data(), 1, line.size(), stderr);
    }
    void flush_() override {}  // stderr has no buffer
};

std::shared_ptr<spdlog::logger> make_logger() {
    auto logger = std::make_shared<spdlog::logger>("kvbus", std::make_shared<Stderr>());
    logger->set_formatter(make_formatter());
    return logger;
}

spdlog::logger& logger() {
    static const auto instance = make_logger();
    return *instance;
}

void write(spdlog::level::level_enum level, std::string_view line) {
    logger().log(level, spdlog::string_view_t{line.data(), line.size()});
}

std::string lost_line(std::uint64_t lost) {
    const std::string text = fmt::format("{} line{} of the log {} missing here: nothing took more of it",
                                         lost, lost == 1 ? "" : "s", lost == 1 ? "is" : "are");
    spdlog::memory_buf_t line;
    make_formatter()->format({"kvbus", spdlog::level::warn, text}, line);
    return {line.data(), line.size()};
}

// The log may end with why the process does. A handler that somebody else has put there stays.
void finish_log_before(int signal) {
    struct sigaction action {};
    if (sigaction(signal, nullptr, &action) != 0 || action.sa_handler != SIG_DFL) return;
    action.sa_handler = [](int number) {
        finish_log();
        std::raise(number);
    };
    action.sa_flags = static_cast<int>(SA_RESETHAND | SA_NODEFER);
    sigaction(signal, &action, nullptr);
}

}  // namespace

const char* journal_priority(LogLevel level) {
    if (!logs_to_journal()) return "";
    switch (level) {
        case LogLevel::debug:
            return "<7>";
        case LogLevel::info:
            return "<6>";
        case LogLevel::warn:
            return "<4>";
        case LogLevel::error:
            return "<3>";
    }
    return "";
}

void copy_log_to(int fd) {
    log_copies().push_back({fd});
}

void write_log_aside() {
    KV_CHECK(writer == nullptr);
    (void)logs_to_journal();  // while stderr is what it was
    const int log = fcntl(STDERR_FILENO, F_DUPFD_CLOEXEC, STDERR_FILENO + 1);
    const int nowhere = open("/dev/null", O_WRONLY | O_CLOEXEC);
    if (log < 0 || nowhere < 0) return;  // the log goes on as it is
    const auto on_stuck = [log, nowhere](bool stuck) { dup2(stuck ? nowhere : log, STDERR_FILENO); };
    writer = new LogWriter(log, {.lost_line = lost_line, .on_stuck = on_stuck});
    for (LogCopy& copy : log_copies())
        copy.writer = new LogWriter(copy.fd, {.lost_line = lost_line});
    for (const int signal : {SIGABRT, SIGSEGV, SIGBUS, SIGFPE, SIGILL})
        finish_log_before(signal);
}

void finish_log() {
    if (LogWriter* const aside = writer) aside->finish(last_words_max);
    for (const LogCopy& copy : log_copies())
        if (copy.writer != nullptr) copy.writer->finish(last_words_max);
}

void set_log_format(LogFormat format) {
    chosen_format = format;
    logger().set_formatter(make_formatter());
}

LogFormat log_format() {
    return chosen_format;
}

void set_log_level(LogLevel level) {
    switch (level) {
        case LogLevel::debug:
            logger().set_level(spdlog::level::debug);
            break;
        case LogLevel::info:
            logger().set_level(spdlog::level::info);
            break;
        case LogLevel::warn:
            logger().set_level(spdlog::level::warn);
            break;
        case LogLevel::error:
            logger().set_level(spdlog::level::err);
            break;
    }
}

std::optional<LogLevel> parse_log_level(std::string_view name) {
    if (name == "debug") return LogLevel::debug;
    if (name == "info") return LogLevel::info;
    if (name == "warn") return LogLevel::warn;
    if (name == "error") return LogLevel::error;
    return std::nullopt;
}

void log_debug(std::string_view line) {
    write(spdlog::level::debug, line);
}
void log_info(std::string_view line) {
    write(spdlog::level::info, line);
}
void log_warn(std::string_view line) {
    write(spdlog::level::warn, line);
}
void log_error(std::string_view line) {
    write(spdlog::level::err, line);
}

std::optional<std::uint64_t> LogGate::pass(Instant now) {
    if (last_ && now - *last_ < interval_) {
        ++held_back_;
        return std::nullopt;
    }
    last_ = now;
    return std::exchange(held_back_, 0);
}

}  // namespace kvbus
