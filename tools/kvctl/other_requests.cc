#include "kvctl/flags.h"
#include "kvctl/parse_text.h"
#include "kvctl/requests.h"

namespace kvbus::kvctl {

void add_range_flags(CLI::App& app, KeyArguments& keys) {
    add_required(app, "KEY", keys.key, "The key, or the first of a range");
    add_optional(app, "RANGE_END", keys.range_end, "The exclusive end of the range");
    add_switch(app, "--prefix", keys.prefix, "All keys that begin with KEY; all keys if that is \"\"");
    add_switch(app, "--from-key", keys.from_key, "All keys from KEY on");
}

void add_del_flags(CLI::App& app, DelFlags& flags) {
    add_range_flags(app, flags.keys);
    add_switch(app, "--prev-kv", flags.prev_kv, "Also show the deleted keys and values");
}

Result<TxnRemove> del_request(const DelFlags& flags) {
    const Result<KeyRange> range = key_range(flags.keys);
    if (!range.ok()) return range.error();
    return TxnRemove{range->key, {.range_end = range->range_end, .prev_kv = flags.prev_kv}};
}

void add_incr_flags(CLI::App& app, TxnIncrement& request) {
    add_required(app, "KEY", request.key, "The key; a missing one counts as 0");
    add_parsed(app, "DELTA", request.delta, parse_integer,
               {"N", "is not a whole number of 64 bits", "The amount, which may be negative (default: 1)"});
}

void add_append_flags(CLI::App& app, AppendFlags& flags) {
    add_required(app, "KEY", flags.key, "The key; a missing one counts as empty");
    add_optional(app, "VALUE", flags.value, "The bytes to add at the end");
}

}  // namespace kvbus::kvctl
