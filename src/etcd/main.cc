// kvetcd: serves etcd's v3 API from a kvbus cluster.
#include <csignal>
#include <cstdio>
#include <string>

#include <sys/signalfd.h>
#include <unistd.h>

#include "base/log.h"
#include "base/standard_files.h"
#include "base/version.h"
#include "base/write_within.h"
#include "client/extensions.h"
#include "etcd/replies/heap.h"
#include "etcd/server.h"
#include "process/open_files.h"
#include "process/signals.h"

namespace {

// As those of kvd.
constexpr int exit_ok = 0, exit_error = 1, exit_configuration = 3, exit_arguments = 128;

using namespace kvbus;
using namespace kvbus::etcd;

int fail(const Error& error, int status) {
    finish_log();
    write_within(STDERR_FILENO, journal_priority(LogLevel::error) + ("kvetcd: " + error.message) + "\n",
                 last_words_max);
    return status;
}

Result<TlsContext> read_files(const Options& options) {
    for (const std::string& path : {options.gateway_key, options.root_key}) {
        if (path.empty()) continue;
        if (const auto file = client::check_key_file(path); !file) return file.error();
    }
    return options.has_tls() ? make_tls_context(options.tls) : TlsContext{};
}

void warn_if_open(Gateway& gateway) {
    const Options& options = gateway.options;
    const auto auth =
        options.has_users() ? client::auth(gateway.client, {.serializable = true}) : AuthResult{};
    const bool is_open = auth && !auth->state.is_enabled && !gateway.is_migrating();
    for (const EtcdUrl& url : options.listen) {
        if (wire::is_loopback(url.address)) continue;
        if (!url.has_tls)
            log_warn(text_of(url) +
                     " is open to the network without TLS: keys, values and passwords can be read there");
        if (is_open && (!url.has_tls || options.tls.trusted_ca_file.empty()))
            log_warn("whoever reaches " + text_of(url) +
                     " may do everything: authentication is off, and clients need no certificate");
    }
}

// Threads begin with these signals blocked. While this one waits for the cluster, SIGTERM ends the process.
int run(const Options& options, const TlsContext& tls, FileWatch tls_files) {
    sigset_t handled;
    sigemptyset(&handled);
    for (const int signal : {SIGTERM, SIGINT, SIGHUP})
        if (!is_ignored_sigterm(signal)) sigaddset(&handled, signal);
    pthread_sigmask(SIG_BLOCK, &handled, nullptr);
    bound_idle_heap();
    raise_open_files_limit();
    reserve_descriptor_table();
    write_log_aside();
    Gateway gateway(options);
    {
        const ExitOnSignal while_waiting;
        if (const Result<void> ready = gateway.await_cluster(); !ready)
            return fail(ready.error(), exit_configuration);
        warn_if_open(gateway);
    }
    const Result<void> served =
        serve(gateway, tls, std::move(tls_files), signalfd(-1, &handled, SFD_NONBLOCK | SFD_CLOEXEC));
    if (!served) return fail(served.error(), exit_error);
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
    const Result<Flags> flags = parse_flags({argv + std::min(argc, 1), argv + argc});
    if (!flags)
        return fail({Code::invalid_argument, flags.error().message + "; see kvetcd --help"}, exit_arguments);
    if (flags->contains("help")) return print(usage());
    if (flags->contains("version")) return print("kvetcd " KVBUS_VERSION "\n");
    const Result<Options> options = options_from(*flags);
    if (!options) return fail(options.error(), exit_configuration);
    FileWatch tls_files(options->tls.files());
    const Result<TlsContext> tls = read_files(*options);
    if (!tls) return fail(tls.error(), exit_configuration);
    if (const Result<void> valid = *tls ? check_dates(*tls, options->tls) : Result<void>{}; !valid) {
        if (flags->contains("check-config")) return fail(valid.error(), exit_configuration);
        log_warn(valid.error().message);
    }
    if (flags->contains("check-config")) return print("kvetcd: the configuration is good\n");
    set_log_level(options->log_level);
    set_log_format(options->log_format);
    return run(*options, *tls, std::move(tls_files));
}
