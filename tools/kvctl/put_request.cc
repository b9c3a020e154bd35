#include "kvctl/flags.h"
#include "kvctl/parse_text.h"
#include "kvctl/requests.h"

namespace kvbus::kvctl {

void add_put_flags(CLI::App& app, PutFlags& flags) {
    add_required(app, "KEY", flags.key, "The key, 1 byte to 32 KiB");
    add_optional(app, "VALUE", flags.value,
                 "The value, at most 1.5 MiB unless the members' max-request-bytes is raised");
    add_switch(app, "--prev-kv", flags.options.prev_kv, "Also show the previous value");
    add_switch(app, "--ignore-value", flags.options.ignore_value, "Keep the value; KEY must exist");
    add_switch(app, "--ignore-lease", flags.options.ignore_lease, "Keep the lease and ttl; KEY must exist");
    add_parsed(app, "--lease", flags.options.lease, parse_lease_id,
               {"ID", not_a_lease, "Attach KEY to this lease, in hex"});
    add_parsed(app, "--ttl", flags.options.ttl, parse_ttl,
               {"TTL", not_a_ttl, "Remove KEY after this time: seconds, or a duration as in 1h30m"});
}

Result<TxnPut> put_request(const PutFlags& flags) {
    const PutOptions& options = flags.options;
    const auto wrong = [](const char* message) { return Error{Code::invalid_argument, message}; };
    if (options.ignore_value && flags.value)
        return wrong("--ignore-value keeps the value that is there; leave out VALUE");
    if (options.lease && options.ttl > options.ttl.zero())
        return wrong("--lease and --ttl cannot be used together; choose one");
    if (options.ignore_lease && (options.lease || options.ttl > options.ttl.zero()))
        return wrong("--ignore-lease keeps the lease that is there; leave out --lease and --ttl");
    return TxnPut{flags.key, flags.value.value_or(""), options};
}

}  // namespace kvbus::kvctl
