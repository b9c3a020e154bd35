#include "kvctl/watch_request.h"

#include <cstdlib>
#include <utility>

#include "kvctl/flags.h"
#include "kvctl/parse_text.h"
#include "kvctl/printer.h"
#include "kvctl/text_forms.h"

namespace kvbus::kvctl {
namespace {

std::optional<std::string> variable(const char* name) {
    const char* value = std::getenv(name);
    if (value == nullptr || *value == '\0') return std::nullopt;
    return value;
}

}  // namespace

void add_watch_flags(CLI::App& app, WatchFlags& flags) {
    WatchOptions& options = flags.options;
    add_optional(app, "KEY", flags.key,
                 "The key, or the first of a range, or a prefix; also KVCTL_WATCH_KEY");
    add_optional(app, "RANGE_END", flags.keys.range_end,
                 "The exclusive end of the range; also KVCTL_WATCH_RANGE_END");
    add_switch(app, "--prefix", flags.keys.prefix, "All keys that begin with KEY; all keys if that is \"\"");
    add_switch(app, "--from-key", flags.keys.from_key, "All keys from KEY on");
    add_parsed(app, "--rev", options.revision, parse_revision,
               {"REV", not_a_number, "The start revision; 0: now", false, "0"});
    add_switch(app, "--prev-kv", options.prev_kv, "Also show the previous value");
    add_switch(app, "--keys-only", options.keys_only, "Leave out the values");
    add_switch(app, "--no-put", options.no_put, "Leave out changes that put a key");
    add_switch(app, "--no-delete", options.no_delete, "Leave out changes that remove a key");
    add_switch(app, "--progress-notify", options.progress,
               "Show the current revision at the start, and every few seconds while idle");
    add_parsed(app, "--count", flags.count, parse_decimal,
               {"N", not_a_number, "Exit after N changes; 0: never", false, "0"});
    add_switch(app, "--fragment", flags.fragment,
               "Accepted for compatibility: large revisions are always split");
    add_switch(app, "-i,--interactive", flags.interactive,
               "Read \"watch …\" and \"progress\", one a line, from stdin");
}

WatchEnvironment watch_environment() {
    return {variable("KVCTL_WATCH_KEY"), variable("KVCTL_WATCH_RANGE_END")};
}

Result<WatchRequest> watch_request(const WatchFlags& flags, std::vector<std::string> run,
                                   const WatchEnvironment& environment) {
    const auto wrong = [](std::string message) { return Error{Code::invalid_argument, std::move(message)}; };
    if (!flags.key && !environment.key && environment.range_end)
        return wrong("KVCTL_WATCH_RANGE_END is given without KVCTL_WATCH_KEY");
    KeyArguments keys = flags.keys;
    if (!flags.key && environment.key) {
        keys.key = *environment.key;
        keys.range_end = environment.range_end;
    } else if (flags.key) {
        keys.key = *flags.key;
    } else {
        return wrong("KEY is missing; \"\" with --prefix means all keys");
    }
    if (keys.names_nothing()) return wrong(std::string(empty_key));
    if (flags.options.no_put && flags.options.no_delete)
        return wrong("--no-put and --no-delete leave nothing to show; choose one");
    auto range = key_range(keys);
    if (!range.ok()) return range.error();
    WatchRequest request{.key = std::move(range->key),
                         .options = flags.options,
                         .show_progress = flags.options.progress,
                         .count = flags.count,
                         .run = std::move(run)};
    request.options.range_end = std::move(range->range_end);
    return request;
}

Environment change_environment(const WatchEvent& event) {
    Environment environment;
    for (const char* prefix : {"KVBUS_WATCH_", "ETCD_WATCH_"}) {
        const auto add = [&](const char* name, const std::string& value) {
            environment.push_back(std::string(prefix) + name + "=" + value);
        };
        add("REVISION", std::to_string(event.kv.mod_revision.value));
        add("EVENT_TYPE", go_quoted(type_of(event)));
        add("KEY", go_quoted(event.kv.key));
        add("VALUE", go_quoted(event.kv.value));
    }
    return environment;
}

}  // namespace kvbus::kvctl
