#include "kvctl/global_flags.h"

#include <algorithm>
#include <array>
#include <cstdlib>
#include <sstream>
#include <utility>

#include <CLI/CLI.hpp>
#include <unistd.h>

#include "base/nearest_name.h"
#include "kvctl/auth/credentials.h"
#include "kvctl/go_duration.h"
#include "kvctl/output.h"

namespace kvbus::kvctl {
namespace {

constexpr const char* global_group = "Global options";

// Also takes HOST:PORT, as etcdctl does.
std::vector<std::string> split_endpoints(const std::string& list) {
    std::vector<std::string> endpoints;
    std::istringstream stream(list);
    for (std::string endpoint; std::getline(stream, endpoint, ',');) {
        const auto first = endpoint.find_first_not_of(" \t\r\n");
        if (first == std::string::npos) continue;
        endpoint = endpoint.substr(first, endpoint.find_last_not_of(" \t\r\n") - first + 1);
        if (endpoint.find("://") == std::string::npos) endpoint.insert(0, "tcp://");
        endpoints.push_back(endpoint);
    }
    return endpoints;
}

// Who said this: the flag, or the variable that stands in for it.
std::string source_of(const std::string& text, const std::string& flag, const char* variable) {
    const char* value = std::getenv(variable);
    return value != nullptr && value == text ? variable : flag;
}

void add_global_switch(CLI::App& app, const char* name, const char* variable, bool& target,
                       const std::string& help) {
    const auto check = [name, variable](const std::string& text) -> std::string {
        if (CLI::TypeValidator<bool>()(text).empty()) return {};
        throw CLI::ConversionError(source_of(text, name, variable) + ": \"" + text +
                                   "\" is neither true nor false");
    };
    app.add_flag(name, target, help)->envname(variable)->check(check)->group(global_group);
}

Result<Duration> timeout_of(const std::string& text, const std::string& flag, const char* variable) {
    const std::optional<Duration> timeout = parse_duration(text);
    if (timeout && *timeout >= std::chrono::milliseconds{1} && *timeout <= std::chrono::minutes{1})
        return *timeout;
    return Error{Code::invalid_argument, source_of(text, flag, variable) + ": \"" + text +
                                             "\" is not a duration between 1ms and 60s, as in 500ms or 5s"};
}

// --context overrides variables and the shell's defaults, but not the flags beside it. The default context
// applies only if nothing else names a cluster.
Result<void> apply_context(GlobalFlags& flags, const CLI::App& parsed, const std::vector<std::string>& words,
                           Globals& globals) {
    const bool is_cluster_named = parsed.count("--endpoints") + parsed.count("--keys") > 0;
    if ((is_cluster_named && !names_flag(words, "--context")) || parsed.get_subcommand("context")->parsed())
        return {};
    const Result<Contexts> contexts = read_contexts();
    if (!contexts) return contexts.error();
    globals.context = flags.context.empty() ? contexts->current : flags.context;
    if (globals.context.empty()) return {};
    const Result<Context> context = contexts->find(globals.context);
    if (!context) return context.error();
    if (!names_flag(words, "--endpoints")) flags.endpoints = context->endpoints;
    if (!names_flag(words, "--keys")) flags.keys = context->keys;
    if (!names_flag(words, "--user") && (is_cluster_named || flags.user.empty())) flags.user = context->user;
    return {};
}

}  // namespace

bool names_flag(const std::vector<std::string>& words, const std::string& flag) {
    return std::any_of(words.begin(), std::ranges::find(words, "--"),
                       [&](const std::string& word) { return word == flag || word.starts_with(flag + "="); });
}

void add_global_flags(CLI::App& app, GlobalFlags& flags) {
    app.add_option("--endpoints", flags.endpoints, "Nodes to talk to, tcp://HOST:PORT[,…]")
        ->envname("KVCTL_ENDPOINTS")
        ->capture_default_str()
        ->take_last()
        ->group(global_group);
    app.add_option("--context", flags.context, "A cluster that 'kvctl context add' has named")
        ->envname("KVCTL_CONTEXT")
        ->take_last()
        ->group(global_group);
    app.add_option("--keys", flags.keys,
                   "Key file, which also names endpoints (default: ~/.config/kvbus/kvctl.key)")
        ->envname("KVCTL_KEYS")
        ->take_last()
        ->group(global_group);
    app.add_option("--user", flags.user, "Log in as NAME[:PASSWORD], through the connection of --keys")
        ->envname("KVCTL_USER")
        ->take_last()
        ->group(global_group);
    app.add_option("--password", flags.password, "The password of --user (default: prompt)")
        ->envname("KVCTL_PASSWORD")
        ->take_last()
        ->group(global_group);
    app.add_option("--dial-timeout", flags.dial_timeout,
                   "How long to wait for a first connection, 1ms to 60s")
        ->envname("KVCTL_DIAL_TIMEOUT")
        ->capture_default_str()
        ->take_last()
        ->group(global_group);
    app.add_option("--command-timeout", flags.command_timeout, "How long a command may take, 1ms to 60s")
        ->envname("KVCTL_COMMAND_TIMEOUT")
        ->capture_default_str()
        ->take_last()
        ->group(global_group);
    app.add_option("-w,--write-out", flags.write_out,
                   "Output format: simple, table, wide (an untruncated table), json, fields or jsonl")
        ->envname("KVCTL_WRITE_OUT")
        ->capture_default_str()
        ->take_last()
        ->group(global_group);
    add_global_switch(app, "--text", "KVCTL_TEXT", flags.text,
                      "Print keys and values in JSON as text where they are UTF-8, not in base64");
    add_global_switch(app, "--hex", "KVCTL_HEX", flags.hex, "Print keys and values as \\xNN");
    // These only tune etcdctl's gRPC. They have no effect, and help does not show them.
    app.add_option("--keepalive-time,--keepalive-timeout,--max-request-bytes,--max-recv-bytes")
        ->description("Of etcdctl; no effect")
        ->take_last()
        ->group("");
    app.add_flag("--debug,--insecure-discovery")->description("Of etcdctl; no effect")->group("");
}

std::vector<std::string> misspelt_variables() {
    constexpr std::string_view prefix = "KVCTL_";
    constexpr std::array<std::string_view, 12> names{
        "ENDPOINTS",       "CONTEXT",   "KEYS", "USER", "PASSWORD",  "DIAL_TIMEOUT",
        "COMMAND_TIMEOUT", "WRITE_OUT", "TEXT", "HEX",  "WATCH_KEY", "WATCH_RANGE_END"};
    std::vector<std::string> warnings;
    for (char** entry = environ; *entry != nullptr; ++entry) {
        const std::string_view variable = *entry;
        if (!variable.starts_with(prefix) || variable.find('=') + 1 == variable.size()) continue;
        const std::string name(variable.substr(prefix.size(), variable.find('=') - prefix.size()));
        const auto meant = name == "TIMEOUT" ? "COMMAND_TIMEOUT" : nearest_name(name, names).value_or(name);
        if (meant != name)
            warnings.push_back("KVCTL_" + name + " is ignored; did you mean KVCTL_" + std::string(meant) +
                               "?");
    }
    return warnings;
}

std::vector<std::string> global_words(const Globals& globals) {
    std::string endpoints;
    for (const std::string& endpoint : globals.endpoints)
        endpoints += (endpoints.empty() ? "" : ",") + endpoint;
    std::vector<std::string> words{"--endpoints", endpoints,

                                   "--command-timeout", format_duration(globals.timeout)};
    if (!globals.keys.empty()) words.push_back("--keys=" + globals.keys);
    if (!globals.user.empty()) words.push_back("--user=" + globals.user);
    if (globals.dial_chosen)
        words.insert(words.end(), {"--dial-timeout", format_duration(globals.dial_timeout)});
    if (globals.print.chosen)
        words.insert(words.end(), {"--write-out", std::string(name_of(globals.print.format))});
    if (globals.print.hex) words.emplace_back("--hex");
    if (globals.print.text) words.emplace_back("--text");
    return words;
}

// Only the flag --password makes a colon part of the name. NAME:PASSWORD overrides the variable.
static std::size_t end_of_user_name(const GlobalFlags& flags) {
    const bool has_flag =
        !flags.password.empty() && source_of(flags.password, "--password", "KVCTL_PASSWORD") == "--password";
    return has_flag ? std::string::npos : flags.user.find(':');
}

std::optional<std::string> password_of(const GlobalFlags& flags) {
    if (const auto colon = end_of_user_name(flags); colon != std::string::npos)
        return flags.user.substr(colon + 1);
    return flags.password.empty() ? std::nullopt : std::optional(flags.password);
}

Result<Globals> check(GlobalFlags& flags, const CLI::App& parsed, const std::vector<std::string>& words) {
    // As from an unset variable. The command would run with the default key, which is usually root's.
    for (const auto& [flag, value] :
         {std::pair{"--keys", flags.keys}, {"--user", flags.user}, {"--context", flags.context}})
        if (parsed.count(flag) > 0 && value.empty())
            return Error{Code::invalid_argument,
                         std::string(flag) + " is empty; give it a value, or leave it out"};
    if (parsed.count("--keepalive-time") + parsed.count("--debug") > 0)
        write_warning("etcdctl's options for tuning and debugging gRPC have no effect in kvctl");
    Globals globals;
    if (const Result<void> applied = apply_context(flags, parsed, words, globals); !applied)
        return applied.error();
    const bool has_endpoints = globals.context.empty()
                                   ? parsed.count("--endpoints") > 0
                                   : !flags.endpoints.empty() || names_flag(words, "--endpoints");
    globals.endpoints = split_endpoints(has_endpoints ? flags.endpoints : GlobalFlags{}.endpoints);
    globals.keys = flags.keys;
    choose_keys(globals, has_endpoints);
    globals.user = flags.user.substr(0, end_of_user_name(flags));
    globals.given = {names_flag(words, "--endpoints") ? flags.endpoints : "",
                     names_flag(words, "--keys") ? flags.keys : "",
                     names_flag(words, "--user") ? globals.user : ""};
    if (globals.user.empty() && password_of(flags))
        return Error{Code::invalid_argument, "there is a password and no user; name one with --user"};
    const Result<Duration> dial_timeout =
        timeout_of(flags.dial_timeout, "--dial-timeout", "KVCTL_DIAL_TIMEOUT");
    if (!dial_timeout.ok()) return dial_timeout.error();
    const Result<Duration> timeout =
        timeout_of(flags.command_timeout, "--command-timeout", "KVCTL_COMMAND_TIMEOUT");
    if (!timeout.ok()) return timeout.error();
    globals.dial_timeout = *dial_timeout;
    globals.dial_chosen = parsed.count("--dial-timeout") > 0;
    globals.timeout = parsed.count("--command-timeout") > 0 ? *timeout : std::max(*timeout, *dial_timeout);
    const std::optional<Format> format = parse_format(flags.write_out);
    if (!format) {
        return Error{Code::invalid_argument, source_of(flags.write_out, "--write-out", "KVCTL_WRITE_OUT") +
                                                 ": \"" + flags.write_out + "\" is no output format; use " +
                                                 std::string(format_names)};
    }
    globals.print.format = *format;
    globals.print.chosen = parsed.count("--write-out") > 0;
    globals.print.columns = terminal_columns();
    globals.print.hex = flags.hex;
    globals.print.text = flags.text;
    return globals;
}

}  // namespace kvbus::kvctl
