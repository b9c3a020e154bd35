#include "kvctl/global_flags.h"

#include <algorithm>
#include <array>
#include <cstdlib>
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

SelectionFlags selection_flags(const GlobalFlags& flags, const CLI::App& parsed,
                               const std::vector<std::string>& words) {
    const auto typed = [&](const char* flag, const std::string& value) {
        return names_flag(words, flag) ? value : "";
    };
    return {
        .given = {typed("--endpoints", flags.endpoints), typed("--keys", flags.keys),
                  typed("--user", flags.user), flags.cacert, flags.cert, flags.key, flags.skips_verification},
        .context = typed("--context", flags.context),
        .has_endpoints = names_flag(words, "--endpoints"),
        .wants_tls = !flags.is_transport_insecure,
        .wants_verification = parsed.count("--insecure-skip-tls-verify") > 0 && !flags.skips_verification,
        .discovery = {flags.discovery_domain, flags.discovery_service, !flags.is_discovery_insecure},
        .reads_contexts = !parsed.get_subcommand("context")->parsed(),
        .dial_timeout = parse_duration(flags.dial_timeout).value_or(Duration{})};
}

// etcdctl takes longer timeouts and more formats than kvctl, so its variables apply as far as they can.
void apply_etcdctl_variables(const CLI::App& parsed, Globals& globals) {
    const auto apply = [&](const char* flag, const char* variable, Duration& timeout) {
        const std::optional<Duration> value = parse_duration(environment_variable(variable));
        if (parsed.count(flag) > 0 || value < std::chrono::milliseconds{1}) return false;
        timeout = std::min<Duration>(*value, std::chrono::minutes{1});
        return true;
    };
    if (parsed.count("--hex") == 0) globals.print.hex = environment_variable("ETCDCTL_HEX") == "true";
    apply("--command-timeout", "ETCDCTL_COMMAND_TIMEOUT", globals.timeout);
    if (apply("--dial-timeout", "ETCDCTL_DIAL_TIMEOUT", globals.dial_timeout)) globals.dial_chosen = true;
    const std::optional<Format> format = parse_format(environment_variable("ETCDCTL_WRITE_OUT"));
    if (format && !std::exchange(globals.print.chosen, true)) globals.print.format = *format;
}

}  // namespace

bool names_flag(const std::vector<std::string>& words, const std::string& flag) {
    return std::any_of(words.begin(), std::ranges::find(words, "--"),
                       [&](const std::string& word) { return word == flag || word.starts_with(flag + "="); });
}

void add_global_flags(CLI::App& app, GlobalFlags& flags) {
    const auto option = [&](const char* name, std::string& target, const char* help) {
        return app.add_option(name, target, help)->take_last()->group(global_group);
    };
    option("--endpoints", flags.endpoints,
           "Members to talk to: tcp://HOST:PORT, or client URLs of etcd's API, with commas")
        ->envname("KVCTL_ENDPOINTS")
        ->capture_default_str();
    option("--context", flags.context, "A cluster that 'kvctl context add' has named")
        ->envname("KVCTL_CONTEXT");
    option("--keys", flags.keys, "Key file, which also names endpoints (default: ~/.config/kvbus/kvctl.key)")
        ->envname("KVCTL_KEYS");
    option("--cacert", flags.cacert, "CA bundle for an https:// endpoint (or ETCDCTL_CACERT)");
    option("--cert", flags.cert, "TLS client certificate (or ETCDCTL_CERT)");
    option("--key", flags.key, "The private key of --cert (or ETCDCTL_KEY)");
    app.add_flag("--insecure-skip-tls-verify", flags.skips_verification, "Accept any server certificate")
        ->group(global_group);
    app.add_flag("--insecure-transport", flags.is_transport_insecure, "Of etcdctl; false asks for TLS")
        ->group("");
    option("-d,--discovery-srv", flags.discovery_domain, "Find the client URLs in this domain's SRV records");
    option("--discovery-srv-name", flags.discovery_service, "Of etcdctl; a suffix of the service")->group("");
    app.add_flag("--insecure-discovery", flags.is_discovery_insecure, "Of etcdctl; false asks for TLS")
        ->group("");
    option("--user", flags.user, "Log in as NAME[:PASSWORD], at a client URL or beside --keys")
        ->envname("KVCTL_USER");
    option("--password", flags.password, "The password of --user (default: prompt)")
        ->envname("KVCTL_PASSWORD");
    option("--dial-timeout", flags.dial_timeout, "How long to wait for a first connection, 1ms to 60s")
        ->envname("KVCTL_DIAL_TIMEOUT")
        ->capture_default_str();
    option("--command-timeout", flags.command_timeout, "How long a command may take, 1ms to 60s")
        ->envname("KVCTL_COMMAND_TIMEOUT")
        ->capture_default_str();
    option("-w,--write-out", flags.write_out,
           "Output format: simple, table, wide (an untruncated table), json, fields or jsonl")
        ->envname("KVCTL_WRITE_OUT")
        ->capture_default_str();
    add_global_switch(app, "--text", "KVCTL_TEXT", flags.text,
                      "Print keys and values in JSON as text where they are UTF-8, not in base64");
    add_global_switch(app, "--hex", "KVCTL_HEX", flags.hex, "Print keys and values as \\xNN");
    // These only tune etcdctl's gRPC. They have no effect, and help does not show them.
    app.add_option("--keepalive-time,--keepalive-timeout,--max-request-bytes,--max-recv-bytes")
        ->description("Of etcdctl; no effect")
        ->take_last()
        ->group("");
    app.add_flag("--debug")->description("Of etcdctl; no effect")->group("");
}

std::vector<std::string> misspelt_variables() {
    constexpr std::string_view prefix = "KVCTL_";
    constexpr std::array<std::string_view, 13> names{
        "ENDPOINTS", "CONTEXT", "KEYS", "USER",    "PASSWORD",  "DIAL_TIMEOUT",   "COMMAND_TIMEOUT",
        "WRITE_OUT", "TEXT",    "HEX",  "SCHEMAS", "WATCH_KEY", "WATCH_RANGE_END"};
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
    std::vector<std::string> words{"--command-timeout", format_duration(globals.timeout)};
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

Result<Globals> check(GlobalFlags& flags, const CLI::App& parsed, const std::vector<std::string>& words,
                      const Selection* shell) {
    // As from an unset variable. The command would run with the default key, which is usually root's.
    for (const auto& [flag, value] :
         {std::pair{"--keys", flags.keys}, {"--user", flags.user}, {"--context", flags.context}})
        if (parsed.count(flag) > 0 && value.empty())
            return Error{Code::invalid_argument,
                         std::string(flag) + " is empty; give it a value, or leave it out"};
    if (parsed.count("--keepalive-time") + parsed.count("--debug") > 0)
        write_warning("etcdctl's options for tuning and debugging gRPC have no effect in kvctl");
    const SelectionFlags selecting = selection_flags(flags, parsed, words);
    const Result<Selection> selection = select_cluster(selecting, shell);
    if (!selection) return selection.error();
    Globals globals;
    static_cast<Selection&>(globals) = *selection;
    flags.user = selection->user;
    if (!names_flag(words, "--password")) flags.password = environment_variable("KVCTL_PASSWORD");
    // As for etcdctl, ETCDCTL_USER is all name beside ETCDCTL_PASSWORD.
    const bool is_etcdctl_user = flags.password.empty() && flags.user == environment_variable("ETCDCTL_USER");
    if (globals.uses_etcdctl_variables && !flags.user.empty() && (is_etcdctl_user || !password_of(flags)))
        flags.password = environment_variable("ETCDCTL_PASSWORD");
    globals.user = flags.user.substr(0, end_of_user_name(flags));
    globals.given = selecting.given;
    if (!globals.given.user.empty()) globals.given.user = globals.user;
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
    if (globals.uses_etcdctl_variables) apply_etcdctl_variables(parsed, globals);
    // TLS and the login by certificate take several round trips more than ZeroMQ's handshake.
    if (globals.is_at_etcd_port() && !globals.dial_chosen)
        globals.dial_timeout =
            std::max(globals.dial_timeout, std::min<Duration>(globals.timeout, std::chrono::seconds{10}));
    return globals;
}

}  // namespace kvbus::kvctl
