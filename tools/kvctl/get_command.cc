#include <cerrno>
#include <cstring>
#include <fstream>

#include "kvctl/add_command.h"
#include "kvctl/exit_status.h"
#include "kvctl/flags.h"
#include "kvctl/history/old_state.h"
#include "kvctl/output.h"
#include "kvctl/requests.h"
#include "kvctl/text_forms.h"
#include "kvctl/undo/times.h"
#include "kvctl/values/value_printer.h"

namespace kvbus::kvctl {
namespace {

struct GetCommandFlags {
    GetFlags get;
    bool values_only = false;
    bool serializable = false;
    std::optional<Moment> at = {};
    std::optional<std::string> file = {};
    values::ValueFlags decoding = {};
};

// Whether the answer may be behind.
std::optional<bool> parse_consistency(std::string_view text) {
    if (text == "l") return false;
    if (text == "s") return true;
    return std::nullopt;
}

void add_flags(CLI::App& app, GetCommandFlags& flags) {
    add_get_flags(app, flags.get);
    add_at_flag(app, flags.at, "As of this time, instead of --rev: 10m (ago), 14:05, or a date and time");
    add_switch(app, "--print-value-only", flags.values_only,
               "Leave out the keys, in the simple output format");
    add_optional(app, "--file", flags.file, "Write the value of KEY to this file, byte for byte; -: stdout");
    add_parsed(app, "--consistency", flags.serializable, parse_consistency,
               {"l|s", "is neither l (linearizable) nor s (serializable)",
                "l: linearizable. s: serializable, from one member, possibly stale", false, "l"});
    values::add_value_flags(app, flags.decoding);
}

Finish get_into_file(const Globals& globals, const TxnGet& request, const std::string& path) {
    const GetOptions& options = request.options;
    if (!options.range_end.empty() || options.keys_only || options.count_only)
        return fail(exit_arguments, "--file takes the value of one KEY; for a range use kvctl export");
    if (path.empty()) return fail(exit_arguments, "--file: the name is empty");
    HistorySource source(globals, connect(globals));
    const auto result = get_at(source, request.key, options);
    if (!result.ok()) return fail(result.error());
    if (result->kvs.empty())
        return fail({Code::key_not_found, "there is no " + go_quoted(request.key) + "; nothing was written"});
    if (path == "-") return {exit_ok, result->kvs.front().value, {}};
    std::ofstream file(path, std::ios::binary);
    file << result->kvs.front().value;
    file.close();
    if (!file) return fail(exit_error, "--file: " + path + " cannot be written: " + std::strerror(errno));
    return {};
}

Finish get(const Globals& globals, const GetCommandFlags& flags) {
    if (flags.values_only && globals.print.demanded && globals.print.format != Format::simple) {
        return fail(exit_arguments, "--print-value-only is for the simple output format only; leave out -w");
    }
    if (flags.get.options.keys_only && flags.values_only) {
        return fail(exit_arguments, "--keys-only and --print-value-only leave nothing to print; choose one");
    }
    if (flags.decoding.any() && (flags.file || flags.get.options.keys_only || flags.get.options.count_only))
        return fail(exit_arguments, "--decode prints values; leave out --file, --keys-only and --count-only");
    if (flags.get.keys.names_nothing()) return fail(exit_input, std::string(empty_key));
    auto request = get_request(flags.get);
    if (!request.ok()) return fail(exit_arguments, request.error().message);
    request->options.serializable = flags.serializable;
    const auto revision = revision_meant(globals, request->options.revision, flags.at);
    if (!revision.ok()) return fail(revision.error());
    request->options.revision = *revision;
    if (flags.file) return get_into_file(globals, *request, *flags.file);

    PrintOptions print = globals.print;
    print.values_only = flags.values_only;
    if (flags.values_only) print.format = Format::simple;
    request->options.with_ttl = print.format != Format::simple;
    auto decoded = values::ValuePrinter::make(flags.decoding, print, true);
    if (!decoded.ok()) return fail(exit_arguments, decoded.error().message);
    HistorySource source(globals, connect(globals));
    const auto result = get_at(source, request->key, request->options);
    if (!result.ok()) return fail(result.error());
    if (const auto warning = source.unrecorded_warning({request->key, request->options.range_end}))
        write_warning(*warning);
    if (!flags.decoding.any())
        return {exit_ok, make_printer(print)->get(*result, request->options.count_only), {}};
    for (const KeyValue& kv : result->kvs)
        if (!write_out(decoded->record(kv))) return fail(exit_error, cannot_write);
    return {};
}

}  // namespace

void add_get_command(CLI::App& app, Command& chosen) {
    add_command(app, chosen,
                {"get", "Shows a key or a range of keys with their values",
                 "Examples: kvctl get greeting\n"
                 "          kvctl get picture --file picture.png\n"
                 "          kvctl get /registry/deployments/shop/web --decode\n"
                 "          kvctl get --prefix planet/ --keys-only\n"
                 "          kvctl get --prefix planet/ --rev 7\n"
                 "          kvctl get --prefix planet/ --sort-by MODIFY --order DESCEND --limit 3\n"
                 "          kvctl get \"\" --prefix --count-only"},
                add_flags, get);
}

}  // namespace kvbus::kvctl
