#include <algorithm>

#include "base/clock.h"
#include "kvbench/leases.h"
#include "kvbench/load.h"
#include "kvctl/add_command.h"
#include "kvctl/exit_status.h"
#include "kvctl/flags.h"
#include "kvctl/go_duration.h"
#include "kvctl/interruption.h"
#include "kvctl/monitor/perf_verdict.h"
#include "kvctl/progress.h"

namespace kvbus::kvctl {
namespace {

constexpr std::uint64_t small_load = 150;
constexpr std::chrono::milliseconds perf_warm_up{200};  // the client connects meanwhile

struct PerfFlags {
    std::uint64_t rate = small_load;
    Duration duration = std::chrono::seconds{10};
    std::string prefix = "/kvctl-check-perf/";
};

// Writes per second. The names and rates are etcdctl's.
std::optional<std::uint64_t> parse_load(std::string_view name) {
    if (name == "s" || name == "small") return small_load;
    if (name == "m" || name == "medium") return 1000;
    if (name == "l" || name == "large") return 8000;
    if (name == "xl" || name == "xLarge") return 15'000;
    return std::nullopt;
}

std::optional<Duration> parse_perf_duration(std::string_view text) {
    const auto duration = parse_duration(text);
    if (duration < std::chrono::seconds{1} || duration > std::chrono::hours{1}) return std::nullopt;
    return duration;
}

void add_flags(CLI::App& app, PerfFlags& flags) {
    add_parsed(app, "--load", flags.rate, parse_load,
               {"SIZE", "is none of s, m, l and xl", "Writes per second: s 150, m 1000, l 8000, xl 15000",
                false, "s"});
    add_parsed(app, "--duration", flags.duration, parse_perf_duration,
               {"DURATION", "is no duration from 1s to 1h", "How long to write", false, "10s"});
    add_optional(app, "--prefix", flags.prefix,
                 "Write below this and a random name; if not given: " + flags.prefix);
}

bench::Plan perf_plan(const Globals& globals, const PerfFlags& flags, const bench::Leases& leases) {
    return {.workload = bench::Workload::put,
            .connections = {client_options(globals, globals.endpoints)},
            .make_client = [&globals](const ClientOptions& options) { return make_client(globals, options); },
            .clients = 4096,
            .rate = flags.rate,
            .prefix = bench::unique_prefix(flags.prefix),
            .keys = 1000,
            .value_size = 256,
            .leases = leases.ids()};
}

// Returns after the last write has ended.
Finish measure_writes(const bench::Plan& plan, Duration duration, Format format,
                      const Interruption& interruption) {
    bench::Window window;
    bench::Load load{plan, window};
    load.start();
    bool interrupted = interruption.wait(perf_warm_up);
    const Instant began = monotonic_now();
    window.begin(began);
    Progress progress("seconds of load", std::chrono::ceil<std::chrono::seconds>(duration).count());
    for (Duration elapsed{}; elapsed < duration && !interrupted; elapsed = monotonic_now() - began) {
        progress.at(elapsed / std::chrono::seconds{1});
        interrupted = interruption.wait(std::min<Duration>(duration - elapsed, between_looks));
    }
    window.end(monotonic_now());
    const bench::Tally tally = load.finish();
    if (interrupted) return fail(exit_error, "the check was interrupted");

    const auto milliseconds = static_cast<std::uint64_t>(to_milliseconds(window.length()));
    const PerfFigures figures{.rate = plan.rate,
                              .throughput = (tally.ops * 1000 + milliseconds / 2) / milliseconds,
                              .p99 = Duration{tally.latency.quantile(0.99)},
                              .slowest = Duration{tally.latency.quantile(1)},
                              .errors = tally.errors};
    Finish finish{passes(figures) ? exit_ok : exit_error, verdict_text(figures, format), {}};
    if (tally.errors > 0) finish.errors.push_back("writes failed, the first with " + tally.first_error);
    return finish;
}

Finish check_perf(const Globals& globals, const PerfFlags& flags) {
    const Interruption interruption;
    bench::Leases leases{connect(globals)};
    if (const auto granted = leases.grant(1); !granted.ok()) return fail(granted.error());
    const bench::Plan plan = perf_plan(globals, flags, leases);
    Finish finish = measure_writes(plan, flags.duration, globals.print.format, interruption);
    if (const auto revoked = leases.revoke(); !revoked.ok()) {
        finish.status = exit_error;
        finish.errors.push_back("the keys below " + plan.prefix + " stay until their lease of " +
                                format_duration(bench::Leases::ttl) + " expires: " + revoked.error().message);
    }
    return finish;
}

}  // namespace

void add_check_commands(CLI::App& app, Command& chosen) {
    CLI::App& group =
        add_group(app, "check", "Checks properties of the cluster", "Example: kvctl check perf");
    add_command(
        group, chosen,
        {"perf", "Checks that the cluster keeps up with a steady load of writes; exit status 1 if not",
         "The check writes 256-byte values to 1000 keys of its own, and removes them. If kvctl is killed, "
         "they\n"
         "expire after 30s. Like all writes, these use revisions and MVCC history.\n"
         "kvbench has more workloads.\n\n"
         "Example: kvctl check perf --load l"},
        add_flags, check_perf);
}

}  // namespace kvbus::kvctl
