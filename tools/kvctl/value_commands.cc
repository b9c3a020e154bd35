// incr, append, cas: writes that depend on the value that is there.
#include "kvctl/add_command.h"
#include "kvctl/condition.h"
#include "kvctl/exit_status.h"
#include "kvctl/flags.h"
#include "kvctl/requests.h"
#include "kvctl/value_source.h"

namespace kvbus::kvctl {
namespace {

Finish incr(const Globals& globals, const TxnIncrement& request) {
    Client& client = connect(globals);
    const auto result = client.increment(request.key, request.delta);
    if (!result.ok()) return fail(result.error());
    return {exit_ok, make_printer(globals.print)->increment(*result), {}};
}

Finish append(const Globals& globals, const AppendFlags& flags) {
    const auto bytes =
        read_value({.value = flags.value, .is_literal = globals.ends_literally}, globals.session->values());
    if (!bytes.ok()) return fail_on_argument(bytes.error());
    Client& client = connect(globals);
    const auto result = client.append(flags.key, *bytes);
    if (!result.ok()) return fail(result.error());
    return {exit_ok, make_printer(globals.print)->append(*result), {}};
}

struct CasFlags {
    std::string key, old_value, new_value;
};

void add_cas_flags(CLI::App& app, CasFlags& flags) {
    add_required(app, "KEY", flags.key, "The key");
    add_required(app, "OLD", flags.old_value, "The expected value");
    add_required(app, "NEW", flags.new_value, "The value to put instead");
}

Finish cas(const Globals& globals, const CasFlags& flags) {
    Client& client = connect(globals);
    const auto result = client.txn(put_if(value_of(flags.key, Relation::equal, flags.old_value),
                                          {.key = flags.key, .value = flags.new_value}));
    if (!result.ok()) return fail(result.error());
    if (!result->succeeded)
        return fail(exit_condition, what_is_there(flags.key, *result) + "; nothing was put");
    return {exit_ok, make_printer(globals.print)->put({result->header, result->revision}), {}};
}

}  // namespace

void add_value_commands(CLI::App& app, Command& chosen) {
    add_command(app, chosen,
                {"incr", "Atomically increments a number, and shows the result",
                 "The value is a decimal integer of 64 bits.\n\n"
                 "Examples: kvctl incr visits\n"
                 "          kvctl incr stock -3"},
                add_incr_flags, incr);
    add_command(app, chosen,
                {"append", "Appends bytes to a value, and shows the new length",
                 "The value is read from stdin if VALUE is missing, or is - without a preceding --.\n\n"
                 "Examples: kvctl append log 'line 7'\n"
                 "          date | kvctl append log"},
                add_append_flags, append);
    add_command(app, chosen,
                {"cas", "Compare-and-swap; exit status 6 on a mismatch",
                 "For a key that must not exist, see kvctl put --if-absent.\n\n"
                 "Example: kvctl cas state ready running"},
                add_cas_flags, cas);
}

}  // namespace kvbus::kvctl
