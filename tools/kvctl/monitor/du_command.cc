// du: what fills the memory, by prefix.
#include <algorithm>
#include <utility>

#include "kvctl/add_command.h"
#include "kvctl/exit_status.h"
#include "kvctl/flags.h"
#include "kvctl/parse_text.h"
#include "kvctl/progress.h"
#include "kvctl/text/rows.h"
#include "kvctl/text_forms.h"

namespace kvbus::kvctl {
namespace {

struct DuFlags {
    std::string prefix;
    std::string separator = "/";
    std::uint64_t limit = 20;
};

void add_du_flags(CLI::App& app, DuFlags& flags) {
    add_optional(app, "PREFIX", flags.prefix, "The prefix to measure (default: all keys)");
    add_optional(app, "--separator", flags.separator, "The path separator, one byte; if not given: /");
    add_parsed(app, "--limit", flags.limit, parse_decimal,
               {"N", not_a_number, "Show N prefixes; 0: all", false, "20"});
}

void add_usage(PrefixUsage& sum, const PrefixUsage& more) {
    sum.keys += more.keys;
    sum.bytes += more.bytes;
    sum.history_bytes += more.history_bytes;
}

void keep_largest(std::vector<PrefixUsage>& prefixes, std::uint64_t limit) {
    std::ranges::stable_sort(prefixes, std::greater{},
                             [](const PrefixUsage& each) { return each.bytes + each.history_bytes; });
    if (limit != 0 && prefixes.size() > limit) prefixes.resize(limit);
}

struct Counted {
    std::vector<PrefixUsage> largest;
    PrefixUsage all{"(all)"};
};

Result<Counted> count_usage(Client& client, const DuFlags& flags) {
    Counted counted;
    std::optional<PrefixUsage> open;  // it may go on in the next part
    Progress progress("keys counted", 0);
    for (UsageOptions options{flags.separator.front()};;) {
        Result<UsagePart> part = client.usage(flags.prefix, options);
        if (!part) return part.error();
        for (PrefixUsage& usage : part->prefixes) {
            add_usage(counted.all, usage);
            if (open && open->prefix == usage.prefix) {
                add_usage(*open, usage);
            } else if (auto closed = std::exchange(open, std::move(usage))) {
                counted.largest.push_back(std::move(*closed));
            }
        }
        if (part->next.empty()) break;
        if (flags.limit != 0 && counted.largest.size() / 2 > flags.limit)
            keep_largest(counted.largest, flags.limit);
        options.from = std::move(part->next);
        progress.at(counted.all.keys);
    }
    if (open) counted.largest.push_back(std::move(*open));
    keep_largest(counted.largest, flags.limit);
    return counted;
}

Finish du(const Globals& globals, const DuFlags& flags) {
    if (flags.separator.size() != 1)
        return fail(exit_arguments,
                    "--separator: " + go_quoted(flags.separator) + " is not one byte, such as / or :");
    auto counted = count_usage(connect(globals), flags);
    if (!counted && counted.error().code == Code::unsupported)
        return fail(exit_server, "the member's release cannot count that; upgrade it");
    if (!counted) return fail(counted.error());
    if (!is_for_programs(globals.print.format)) counted->largest.push_back(counted->all);
    Rows rows({{"PREFIX", "prefix"}, {"KEYS", "keys"}, {"SIZE", "bytes"}, {"HISTORY", "historyBytes"}});
    for (const PrefixUsage& usage : counted->largest)
        rows.add_row({Rows::text(is_utf8(usage.prefix) ? usage.prefix : printable(usage.prefix)),
                      Rows::number(usage.keys), Rows::size(usage.bytes), Rows::size(usage.history_bytes)});
    return {exit_ok, rows.printed(globals.print), {}};
}

}  // namespace

void add_du_command(CLI::App& app, Command& chosen) {
    add_command(app, chosen,
                {"du", "Shows keys and bytes by prefix, the largest first",
                 "SIZE counts live keys and values. HISTORY counts the MVCC history, which kvctl compaction "
                 "frees. Concurrent writes may or may not be included.\n\n"
                 "Examples: kvctl du\n"
                 "          kvctl du /registry/ --limit 5"},
                add_du_flags, du);
}

}  // namespace kvbus::kvctl
