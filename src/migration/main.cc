// kvbus-migrate: moves a running etcd to kvbus.
#include <algorithm>
#include <csignal>
#include <cstdio>

#include "base/standard_files.h"
#include "migration/migration.h"
#include "process/interruption.h"

namespace {

// The exit codes are those of kvctl.
constexpr int exit_error = 1, exit_arguments = 128;

int fail(const std::string& message, int status) {
    std::fprintf(stderr, "kvbus-migrate: %s\n", message.c_str());
    return status;
}

}  // namespace

int main(int argc, char** argv) {
    using namespace kvbus;
    open_missing_standard_files();
    std::signal(SIGPIPE, SIG_IGN);
    std::signal(SIGCHLD, SIG_DFL);  // If the parent ignored it, the status of --stop-etcd would be lost.
    const Result<migration::Options> options =
        migration::parse_options({argv + std::min(argc, 1), argv + argc});
    if (!options) return fail(options.error().message + "; see kvbus-migrate --help", exit_arguments);
    if (!options->text_to_print.empty())
        return std::fputs(options->text_to_print.c_str(), stdout) < 0 ? exit_error : 0;
    catch_interruptions();
    const Result<void> done = migration::migrate(*options);
    return done ? 0 : fail(done.error().message, exit_error);
}
