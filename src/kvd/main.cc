// kvd: the daemon.
#include <csignal>
#include <cstdio>
#include <string>
#include <variant>

#include <unistd.h>

#include "base/log.h"
#include "base/standard_files.h"
#include "base/write_within.h"
#include "kvd/command_line.h"
#include "kvd/dev.h"
#include "kvd/exit_status.h"
#include "kvd/huge_pages.h"
#include "kvd/process_id.h"
#include "kvd/recover.h"
#include "kvd/server.h"
#include "process/open_files.h"

namespace {

using namespace kvbus;
using namespace kvbus::kvd;

int exit_status_of(Code code) {
    switch (code) {
        case Code::invalid_argument:
        case Code::wrong_cluster:
        case Code::member_not_found:  // it was removed while it joined
            return exit_configuration;
        case Code::damaged:
            return exit_damaged;
        default:
            return exit_error;
    }
}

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

    const auto config = check(line.settings);
    if (config.ok()) set_log_format(config->log_format);
    for (const auto& variable : line.unknown_variables)
        log_warn(variable + " is no setting of kvd, and is passed over");
    if (!config.ok()) return fail(config.error());
    for (const std::string& warning : config->warnings)
        log_warn(warning);
    if (line.task == Task::check_config) {
        std::printf("kvd: the configuration of node %s is good\n", config->name.c_str());
        return exit_ok;
    }
    set_log_level(config->log_level);
    raise_open_files_limit();
    reserve_descriptor_table();
    remember_process_id();
    write_log_aside();
    const auto served = serve(*config, line);
    if (!served.ok()) return fail(served.error());
    finish_log();
    return exit_ok;
}
