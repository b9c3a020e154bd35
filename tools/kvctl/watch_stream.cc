#include "kvctl/watch_stream.h"

#include <algorithm>
#include <utility>

#include <sys/mman.h>
#include <unistd.h>

#include "base/descriptor.h"
#include "base/text.h"
#include "kvctl/contexts/inheritance.h"
#include "kvctl/exit_status.h"
#include "kvctl/json_object.h"
#include "kvctl/output.h"
#include "kvctl/text_forms.h"

namespace kvbus::kvctl {
namespace {

std::string quoted_words(const std::vector<std::string>& words) {
    return "[" + joined_by(words, " ", go_quoted) + "]";
}

// Bytes that a command can read as a file. They never reach a disk.
class MemoryFile {
  public:
    explicit MemoryFile(std::string_view bytes)
        : file_(memfd_create("kvctl", MFD_CLOEXEC)),
          is_whole_(write(file_.fd(), bytes.data(), bytes.size()) == std::ssize(bytes)) {}

    // For an Environment. The variable is not set when the file could not be made.
    [[nodiscard]] std::string variable(const std::string& name) const {
        return is_whole_ ? name + "=/proc/" + std::to_string(getpid()) + "/fd/" + std::to_string(file_.fd())
                         : name;
    }

  private:
    Descriptor file_;
    bool is_whole_;
};

// The kernel bounds each variable, and all together. The longest go until it takes the rest.
Result<ChildProcess> start_with_what_fits(const std::vector<std::string>& words, Environment environment,
                                          const Selection& selection) {
    constexpr std::size_t always_kept_bytes = 1024;
    while (true) {
        auto child = ChildProcess::start(words, with_selection(environment, selection));
        std::string& longest = *std::ranges::max_element(environment, {}, &std::string::size);
        if (child.ok() || child.error().code != Code::too_large || longest.size() <= always_kept_bytes)
            return child;
        longest.resize(longest.find('='));
        if (longest.starts_with("KVBUS_"))
            write_warning(longest + " is too large to be set for this change; read $KVBUS" +
                          longest.substr(longest.rfind('_')) + "_FILE");
    }
}

}  // namespace

WatchStream::WatchStream(const Globals& globals, WatchRequest request, std::function<bool()> over,
                         std::mutex& output)
    : globals_(globals),
      request_(std::move(request)),
      over_(std::move(over)),
      output_(output),
      printer_(make_printer(globals.print)) {}

Finish WatchStream::run() {
    Watcher watcher(connect_for_long(globals_), request_.key, request_.options);
    while (!over_()) {
        auto batch = watcher.next(between_looks);
        if (batch.ok()) {
            if (auto ending = show(*batch)) return *ending;
            progress_ = progress_of(*batch).value;
        } else if (batch.error().code != Code::timeout) {
            return ended_by_cluster(batch.error());
        }
    }
    return {};
}

std::optional<Finish> WatchStream::show(WatchBatch& batch) {
    if (batch.events.empty() && !request_.show_progress) return std::nullopt;
    const std::uint64_t left = request_.count - shown_;
    if (request_.count > 0 && batch.events.size() > left) batch.events.resize(left);
    shown_ += batch.events.size();
    const std::lock_guard lock(output_);
    if (!write_out(printer_->watch(batch))) return fail(exit_error, cannot_write);
    for (const WatchEvent& event : batch.events) {
        if (request_.run.empty() || over_()) break;
        if (auto ending = run_command(event)) return ending;
    }
    if (request_.count > 0 && shown_ == request_.count) return Finish{};
    return std::nullopt;
}

std::optional<Finish> WatchStream::run_command(const WatchEvent& event) {
    const MemoryFile key(event.kv.key), value(event.kv.value);
    Environment environment = change_environment(event);
    environment.push_back(key.variable("KVBUS_KEY_FILE"));
    environment.push_back(value.variable("KVBUS_VALUE_FILE"));
    auto child = start_with_what_fits(request_.run, std::move(environment), globals_);
    if (!child.ok()) return fail(exit_error, child.error().message);
    std::optional<int> status;
    while (!(status = child->wait(between_looks))) {
        if (!over_()) continue;
        const auto ended = child->terminate();
        return ended.ok() ? Finish{} : fail(ended.error());
    }
    if (*status == 0) return std::nullopt;
    return fail(exit_error, "command " + quoted_words(request_.run) + " failed: " + ending_text(*status));
}

Finish WatchStream::ended_by_cluster(const Error& error) {
    if (error.code != Code::compacted && error.code != Code::future_revision) return fail(error);
    Finish finish = fail(exit_watch, "watch was canceled: " + error.message);
    if (error.code != Code::compacted) return finish;
    finish.errors.back() += " (--rev " + std::to_string(error.first_revision) + ")";
    if (globals_.print.format == Format::json)
        finish.out = watch_json({}, "[]", Revision{error.first_revision}) + "\n";
    return finish;
}

}  // namespace kvbus::kvctl
