// kvd: the daemon.
#include <csignal>
#include <cstdio>
#include <string>
#include <variant>

#include <unistd.h>

#include "base/log.h"
#include "base/standard_files.h"
#include "base/write_within.h"
#include "kvd/api/api_settings.h"
#include "kvd/command_line.h"
#include "kvd/dev.h"
#include "kvd/exit_status.h"
#include "kvd/huge_pages.h"
#include "kvd/recover.h"
#include "kvd/server.h"

namespace {

using namespace kvbus;
using namespace kvbus::kvd;

int fail(const Error& error) {
    const bool is_json = log_format() == LogFormat::json;
    if (is_json) log_error(error.message);
    finish_log();
    if (!is_json)
        write_within(STDERR_FILENO, journal_priority(LogLevel::error) + ("kvd: " + error.message) + "\n",
                     last_words_max);
    return exit_status_of(error.code);
}

}  // namespace

int main(int argc, char** argv) {
    open_missing_standard_files();
    begin_with_huge_pages(argv);    // before anything is read: --config may be a pipe
    std::signal(SIGPIPE, SIG_IGN);  // whoever reads the log may end before the node does
    const auto parsed = parse_command_line(argc, argv);
    if (const auto* exit = std::get_if<Exit>(&parsed)) return exit->status;
    const auto& line = std::get<CommandLine>(parsed);
    if (const auto checked = check_directory("data-dir", line.dev.data_dir); !checked)
        return fail(checked.error());
    if (const auto checked = check_directory("into", line.recover.into); !checked)
        return fail(checked.error());
    if (line.task == Task::dev) return run_dev(line.dev);
    if (line.task == Task::recover) return run_recover(line.recover);

    auto config = check(line.settings);
    begin_log(config, line);
    if (!config.ok()) return fail(config.error());
    if (line.task == Task::check_config) {
        if (const Result<void> files = check_api_files(*config); !files) return fail(files.error());
        std::printf("kvd: the configuration of node %s is good\n", config->name.c_str());
        return exit_ok;
    }
    config->argv = argv;
    prepare_process(*config);
    Host host;
    const auto served = serve(*config, line, host);
    if (!served.ok()) return fail(served.error());
    finish_log();
    return exit_ok;
}
