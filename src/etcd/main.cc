// kvetcd: serves etcd's v3 API from a kvbus cluster.
#include <csignal>
#include <cstdio>
#include <string>

#include <malloc.h>
#include <systemd/sd-daemon.h>
#include <unistd.h>

#include "base/log.h"
#include "base/standard_files.h"
#include "base/version.h"
#include "base/write_within.h"
#include "etcd/command_line.h"
#include "etcd/server.h"
#include "process/machine_memory.h"
#include "process/open_files.h"
#include "process/signals.h"

namespace {

// The exit codes are those of kvd.
constexpr int exit_ok = 0, exit_error = 1, exit_configuration = 3, exit_arguments = 128;

using namespace kvbus;
using namespace kvbus::etcd;

int fail(const Error& error, int status) {
    finish_log();
    write_within(STDERR_FILENO, journal_priority(LogLevel::error) + ("kvetcd: " + error.message) + "\n",
                 last_words_max);
    return status;
}

// A node on the same machine may take the other half.
std::uint64_t buffer_memory(const Options& options) {
    constexpr std::uint64_t assumed_machine_memory = 1 << 30;
    return std::max<std::uint64_t>(machine_memory().value_or(assumed_machine_memory) / 2,
                                   options.reply_memory_max);
}

int run(const Options& options, Certificates certificates) {
    using Phase = Server::Phase;
    const Signals stop{SIGTERM, SIGINT}, reload{SIGHUP};
    // After one large answer, glibc would raise these thresholds and keep up to 64 MiB for each thread.
    mallopt(M_MMAP_THRESHOLD, 4 << 20);
    mallopt(M_TRIM_THRESHOLD, 8 << 20);
    raise_open_files_limit();
    reserve_descriptor_table();
    write_log_aside();
    const auto started = Server::start(options, std::move(certificates), {}, buffer_memory(options));
    if (!started) return fail(started.error(), exit_error);
    Server& server = **started;
    // A kvbus-etcd member is ready when it also serves the calls that require a leader.
    const Phase ready = follows_etcd(options.form) ? Phase::ready : Phase::listening;
    for (Phase phase = Phase::starting; phase != Phase::ended;) {
        PollSet polled;
        for (const int fd : {stop.fd(), reload.fd(), server.fd()})
            polled.add(fd);
        polled.wait(memory_check_interval);
        server.set_memory(buffer_memory(options));
        const Phase before = std::exchange(phase, server.take_phase());
        if (before < ready && phase >= ready && phase != Phase::ended) sd_notify(0, "READY=1");
        if (reload.take()) server.reload_certificates();
        if (!stop.take()) continue;
        if (phase == Phase::starting) _exit(exit_ok);  // Do not wait for the pending call to a node.
        sd_notify(0, "STOPPING=1");
        server.stop();
    }
    if (const Result<void> served = server.result(); !served)
        return fail(served.error(),
                    served.error().code == Code::invalid_argument ? exit_configuration : exit_error);
    finish_log();
    return exit_ok;
}

int print(const std::string& text) {
    std::fputs(text.c_str(), stdout);
    return exit_ok;
}

}  // namespace

int main(int argc, char** argv) {
    open_missing_standard_files();
    std::signal(SIGPIPE, SIG_IGN);
    const Result<Arguments> flags = parse_flags({argv + std::min(argc, 1), argv + argc});
    if (!flags)
        return fail({Code::invalid_argument, flags.error().message + "; see kvetcd --help"}, exit_arguments);
    if (flags->contains("help")) return print(usage());
    if (flags->contains("version")) return print("kvetcd " KVBUS_VERSION "\n");
    const Result<Options> options = options_from(*flags);
    if (!options) return fail(options.error(), exit_configuration);
    Result<Certificates> certificates = read_certificates(*options, flags->contains("check-config"));
    if (!certificates) return fail(certificates.error(), exit_configuration);
    if (flags->contains("check-config")) return print("kvetcd: the configuration is good\n");
    set_log_level(options->log_level);
    set_log_format(options->log_format);
    return run(*options, std::move(*certificates));
}
