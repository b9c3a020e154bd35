#include <mutex>

#include "kvctl/add_command.h"
#include "kvctl/exit_status.h"
#include "kvctl/watch_lines.h"
#include "kvctl/watch_stream.h"

namespace kvbus::kvctl {
namespace {

Finish watch(const Globals& globals, const WatchFlags& flags) {
    if (flags.interactive) {
        if (flags.key || !globals.run.empty())
            return fail(exit_arguments, "-i: keys and commands are read from stdin; leave them out");
        return watch_lines(globals);
    }
    auto request = watch_request(flags, globals.run, watch_environment());
    if (!request.ok()) return fail(exit_arguments, request.error().message);
    if (const auto connected = await_connection(globals); !connected.ok()) return fail(connected.error());
    const Interruption interruption;
    std::mutex output;
    return WatchStream(
               globals, std::move(*request), [&] { return interruption.over(); }, output)
        .run();
}

constexpr const char* watch_help =
    "kvctl watch [options] KEY [RANGE_END] [-- CMD args…]\n\n"
    "The watch survives member failures without losing events, and runs until interrupted. A command "
    "after -- runs for each change, with KVBUS_WATCH_REVISION, KVBUS_WATCH_EVENT_TYPE (\"PUT\" or\n"
    "\"DELETE\"), KVBUS_WATCH_KEY and KVBUS_WATCH_VALUE in its environment, all but the first in quotes\n"
    "as etcdctl has them, and the same as ETCD_WATCH_…; if the command fails, the watch ends.\n\n"
    "KVBUS_KEY_FILE and KVBUS_VALUE_FILE name files with the exact bytes, while the command\n"
    "runs. A value or key that is too large for a variable (128 KiB) is available only in its file.\n\n"
    "Exit status: 5 when the revision is compacted; the error names the first to watch from.\n\n"
    "Examples: kvctl watch greeting\n"
    "          kvctl watch --prefix planet/ --rev 7 --prev-kv\n"
    "          kvctl watch --prefix \"\" -w jsonl --text | jq .key_text\n"
    "          kvctl watch --prefix config/ -- systemctl reload nginx\n"
    "          kvctl watch state --count 1     # waits for a change";

}  // namespace

void add_watch_command(CLI::App& app, Command& chosen) {
    add_command(app, chosen,
                {.name = "watch",
                 .what = "Watches a key or a range of keys for changes",
                 .footer = watch_help,
                 .trailing = TrailingCommand::after_separator},
                add_watch_flags, watch);
}

}  // namespace kvbus::kvctl
