// top: live statistics of all members.
#include "base/clock.h"
#include "kvctl/add_command.h"
#include "kvctl/flags.h"
#include "kvctl/go_duration.h"
#include "kvctl/interruption.h"
#include "kvctl/monitor/top_screen.h"
#include "kvctl/output.h"
#include "kvctl/parse_text.h"
#include "kvctl/text/rows.h"

namespace kvbus::kvctl {
namespace {

struct TopFlags {
    Duration interval = std::chrono::seconds{1};
    std::uint64_t count = 0;
};

void add_top_flags(CLI::App& app, TopFlags& flags) {
    add_parsed(app, "--interval", flags.interval, parse_duration,
               {"DURATION", "is no duration such as 2s", "The refresh interval", false, "1s"});
    add_parsed(app, "--count", flags.count, parse_decimal,
               {"N", not_a_number, "Exit after N screens; 0: at Ctrl-C", false, "0"});
}

// Each line overwrites the one before it, since a screen that is cleared first flickers.
std::string over_the_last(const std::string& screen) {
    std::string text = "\033[H";
    for (const char letter : screen)
        text += letter == '\n' ? "\033[K\n" : std::string(1, letter);
    return text + "\033[J";
}

Finish top(const Globals& globals, const TopFlags& flags) {
    if (flags.interval < between_looks) return fail(exit_arguments, "--interval: must be 100ms or more");
    if (globals.print.demanded && is_for_programs(globals.print.format))
        return fail(exit_arguments,
                    "top is for people; programs use kvctl endpoint status -w json, or /metrics");

    const Instant start = monotonic_now();
    const auto first = connect_for_long(globals).members();
    if (!first) return fail(first.error());
    std::vector<Member> members = first->members;
    ClientOptions options = client_options(globals, globals.endpoints);
    options.stay_on_endpoints = globals.is_at_socket();  // the node that was named may be the one that fails
    // A silent node must not hold up the screen, but a distant one needs time to connect.
    const Duration timeout =
        std::max<Duration>(std::chrono::seconds{1}, std::min(2 * (monotonic_now() - start), globals.timeout));
    options.timeout = std::chrono::ceil<std::chrono::milliseconds>(timeout);
    const std::unique_ptr<Client> client = make_client(globals, options);
    const Interruption interruption;
    TopScreen screen;
    for (std::uint64_t shown = 1;; ++shown) {
        const Instant next = monotonic_now() + flags.interval;
        const std::size_t columns = terminal_columns();
        const std::string text =
            screen.next(survey(*client, members), columns != 0 ? columns : usual_columns);
        if (!write_out(columns != 0 ? over_the_last(text) : text + "\n"))
            return interruption.over() ? Finish{} : fail(exit_error, cannot_write);
        if (shown == flags.count || interruption.wait(std::max(next - monotonic_now(), Duration{})))
            return {};
        if (const auto list = client->members()) members = list->members;
    }
}

}  // namespace

void add_top_command(CLI::App& app, Command& chosen) {
    add_command(app, chosen,
                {"top", "Shows live statistics of all members",
                 "LAG counts the entries that a member has not acknowledged. REQ/S and P99 cover the "
                 "member's own clients, without watches. SYNC is the fsync latency, BUSY the event loop's "
                 "utilization, and FREE the free disk space. The findings of kvctl doctor follow.\n\n"
                 "Example: kvctl top --interval 2s"},
                add_top_flags, top);
}

}  // namespace kvbus::kvctl
