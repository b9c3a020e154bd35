#include "kvctl/add_command.h"
#include "kvctl/exit_status.h"
#include "kvctl/flags.h"
#include "kvctl/requests.h"

namespace kvbus::kvctl {
namespace {

struct GetCommandFlags {
    GetFlags get;
    bool values_only = false;
    bool serializable = false;
};

// Whether the answer may be behind.
std::optional<bool> parse_consistency(std::string_view text) {
    if (text == "l") return false;
    if (text == "s") return true;
    return std::nullopt;
}

void add_flags(CLI::App& app, GetCommandFlags& flags) {
    add_get_flags(app, flags.get);
    add_switch(app, "--print-value-only", flags.values_only,
               "Leave out the keys, in the simple output format");
    add_parsed(
        app, "--consistency", flags.serializable, parse_consistency,
        {"l|s", "is neither l (linearizable) nor s (serializable)",
         "l: linearizable. s: serializable, from the node that is asked, possibly behind", false, "l"});
}

Finish get(const Globals& globals, const GetCommandFlags& flags) {
    if (flags.values_only && globals.print.format != Format::simple) {
        return fail(exit_arguments, "--print-value-only is for the simple output format only; leave out -w");
    }
    if (flags.get.options.keys_only && flags.values_only) {
        return fail(exit_arguments, "--keys-only and --print-value-only leave nothing to print; choose one");
    }
    if (flags.get.keys.names_nothing()) return fail(exit_input, std::string(empty_key));
    auto request = get_request(flags.get);
    if (!request.ok()) return fail(exit_arguments, request.error().message);
    request->options.serializable = flags.serializable;

    Client& client = connect(globals);
    const auto result = client.get(request->key, request->options);
    if (!result.ok()) return fail(result.error());
    PrintOptions print = globals.print;
    print.values_only = flags.values_only;
    return {exit_ok, make_printer(print)->get(*result, request->options.count_only), {}};
}

}  // namespace

void add_get_command(CLI::App& app, Command& chosen) {
    add_command(app, chosen,
                {"get", "Shows a key or a range of keys with their values",
                 "Examples: kvctl get greeting\n"
                 "          kvctl get --prefix planet/ --keys-only\n"
                 "          kvctl get --prefix planet/ --rev 7\n"
                 "          kvctl get --prefix planet/ --sort-by MODIFY --order DESCEND --limit 3\n"
                 "          kvctl get \"\" --prefix --count-only"},
                add_flags, get);
}

}  // namespace kvbus::kvctl
