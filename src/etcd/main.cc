// kvetcd: serves etcd's v3 API from a kvbus cluster. Its flags override the section [etcd] of kvd's file.
#include <algorithm>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <map>
#include <string>

#include <CLI/CLI.hpp>
#include <malloc.h>
#include <systemd/sd-daemon.h>
#include <unistd.h>

#include "base/invalid_input.h"
#include "base/log.h"
#include "base/nearest_name.h"
#include "base/standard_files.h"
#include "base/version.h"
#include "base/write_within.h"
#include "config/settings_file.h"
#include "etcd/server.h"
#include "process/machine_memory.h"
#include "process/open_files.h"
#include "process/signals.h"

namespace {

// The exit codes are those of kvd.
constexpr int exit_ok = 0, exit_error = 1, exit_configuration = 3, exit_arguments = 128;

using namespace kvbus;
using namespace kvbus::etcd;

using Arguments = std::map<std::string, std::string>;  // by flag name, without the leading dashes

const Setting* find_setting(std::string_view name) {
    const auto found = std::ranges::find(setting_table(), name, &Setting::name);
    return found == setting_table().end() ? nullptr : &*found;
}

std::string did_you_mean(std::string_view written) {
    std::vector<std::string_view> names;
    for (const Setting& setting : setting_table())
        names.push_back(setting.name);
    return suggestion(written, names);
}

void declare_flags(CLI::App& app) {
    app.name("kvetcd")->description(
        "kvetcd: serves etcd's v3 API, by gRPC and by JSON, from a kvbus cluster.");
    app.footer(
        "Example: kvetcd --config /etc/kvbus/kvd.toml\n         kvd dev --etcd     (three members that serve "
        "etcd's API themselves)");
    app.allow_extras()->set_help_flag();
    // Each group begins at one setting of the table.
    const std::map<std::string_view, std::string> groups{{"listen-client-urls", "Port options"},
                                                         {"cert-file", "TLS options"},
                                                         {"anonymous-discovery", "API options"},
                                                         {"kvbus-endpoints", "Cluster connection options"}};
    for (const Setting& setting : setting_table()) {
        if (groups.contains(setting.name)) app.option_defaults()->group(groups.at(setting.name));
        const std::string name = (setting.name == "help" ? "-h,--" : "--") + std::string(setting.name);
        CLI::Option* option = setting.value.empty()
                                  ? app.add_flag(name)
                                  : app.add_option(name)->type_name(std::string(setting.value));
        std::string help(setting.help);
        for (const std::string_view usual : {setting.default_value, setting.derived_default})
            if (!usual.empty()) help.append(" (default: ").append(usual).append(")");
        option->description(help)->take_all();
        if (setting.is_flag_only) option->group("Command line options");
    }
}

// A node that listens on all addresses, or on an interface, is reached at its advertised URL.
std::string own_endpoint(const Settings& node) {
    for (const char* key : {"advertise-client", "listen-client"})
        if (std::string url = text_in(node, key); !url.empty()) return url;
    return "tcp://127.0.0.1:4370";
}

// kvetcd does not read etcd's variables. Ignoring one that restricts clients would leave the port open.
Result<void> check_etcd_variables(const Arguments& flags) {
    for (const Setting& setting : setting_table()) {
        const std::string name(setting.name);
        std::string variable = variable_for_flag("ETCD_", name);
        const char* value = setting.is_flag_only ? nullptr : std::getenv(variable.c_str());
        if (value == nullptr || *value == '\0' || value == std::string_view("false") || flags.contains(name))
            continue;
        variable.append(" is set, but kvetcd does not read it; pass --")
            .append(name)
            .append(", unset the variable, or run kvbus-etcd");
        if (name.starts_with("client-") || name == "trusted-ca-file") return invalid_input(variable);
        log_warn(variable);
    }
    return {};
}

Result<Arguments> parse_flags(const std::vector<std::string>& words) {
    // CLI11 would take the next word for the value.
    for (const std::string& word : words)
        if (word.starts_with("--") && word.find('=') == word.size() - 1)
            return invalid_input(word.substr(0, word.size() - 1) + " needs a value");
    CLI::App app;
    declare_flags(app);
    try {
        app.parse(std::vector(words.rbegin(), words.rend()));
    } catch (const CLI::ParseError& error) {
        return invalid_input(error.what());
    }
    Arguments flags;
    for (const CLI::Option* option : app.parse_order()) {
        const std::string flag = option->get_name(), &value = option->results().front();
        if (value.empty() || value.starts_with("--")) return invalid_input(flag + " needs a value");
        if (!flags.emplace(flag.substr(2), value).second)
            return invalid_input(flag +
                                 " is given twice; several values go into one, with commas between them");
    }
    const std::vector<std::string> unknown = app.remaining();
    if (unknown.empty()) return flags;
    const std::string flag = unknown.front().substr(0, unknown.front().find('='));
    return invalid_input("unknown flag " + flag + did_you_mean(flag));
}

// Reads the file of --config, and looks for the gateway's key.
Result<Options> options_from(Arguments flags) {
    std::map<std::string, std::string> origins;  // FILE:LINE, of the settings from the file
    SettingsFile file;
    if (flags.contains("config")) {
        auto read = read_settings_file(flags["config"]);
        if (!read) return invalid_input("--config: " + read.error().message);
        file = std::move(*read);
    }
    if (text_in(file.node, "serve-etcd") == "true" && !flags.contains("listen-client-urls"))
        return invalid_input(file.node.at("serve-etcd").place +
                             ": kvd serves the section [etcd] itself; disable kvetcd, or remove serve-etcd");
    for (const auto& [name, value] : file.etcd.value_or(Settings{})) {
        const Setting* setting = find_setting(name);
        if (setting == nullptr || setting->is_flag_only)
            return invalid_input(value.place + ": [etcd] has no key '" + name + "'" +
                                 (setting == nullptr ? did_you_mean(name) : ""));
        if (!value.text) return value.text.error();
        if (flags.emplace(name, *value.text).second) origins[name] = value.place;
    }
    for (const char* name : {"max-request-bytes", "election-timeout", "log-level"})
        if (const std::string text = text_in(file.node, name); !text.empty()) flags.emplace(name, text);
    if (const Result<void> read = check_etcd_variables(flags); !read) return read.error();
    flags.insert(
        {{"kvbus-endpoints", own_endpoint(file.node)}, {"gateway-key", find_gateway_key(flags["config"])}});

    Flags typed;
    for (const auto& argument : flags)
        if (const auto& field = find_setting(argument.first)->field)
            std::visit([&](auto member) { typed.*member = argument.second; }, *field);
    auto options = check_options(typed);
    if (!options) return located(options.error(), origins);
    return options;
}

std::string usage() {
    CLI::App app;
    declare_flags(app);
    return app.help();
}

int fail(const Error& error, int status) {
    finish_log();
    write_within(STDERR_FILENO, journal_priority(LogLevel::error) + ("kvetcd: " + error.message) + "\n",
                 last_words_max);
    return status;
}

// A node on the same machine may take the other half.
std::uint64_t buffer_memory(const Options& options) {
    constexpr std::uint64_t assumed_machine_memory = 1 << 30;
    return std::max<std::uint64_t>(machine_memory().value_or(assumed_machine_memory) / 2,
                                   options.reply_memory_max);
}

int run(const Options& options, Certificates certificates) {
    using Phase = Server::Phase;
    const Signals stop{SIGTERM, SIGINT}, reload{SIGHUP};
    // After one large answer, glibc would raise these thresholds and keep up to 64 MiB for each thread.
    mallopt(M_MMAP_THRESHOLD, 4 << 20);
    mallopt(M_TRIM_THRESHOLD, 8 << 20);
    raise_open_files_limit();
    reserve_descriptor_table();
    write_log_aside();
    const auto started = Server::start(options, std::move(certificates), {}, buffer_memory(options));
    if (!started) return fail(started.error(), exit_error);
    Server& server = **started;
    // A kvbus-etcd member is ready when it also serves the calls that require a leader.
    const Phase ready = follows_etcd(options.form) ? Phase::ready : Phase::listening;
    for (Phase phase = Phase::starting; phase != Phase::ended;) {
        PollSet polled;
        for (const int fd : {stop.fd(), reload.fd(), server.fd()})
            polled.add(fd);
        polled.wait(memory_check_interval);
        server.set_memory(buffer_memory(options));
        const Phase before = std::exchange(phase, server.take_phase());
        if (before < ready && phase >= ready && phase != Phase::ended) sd_notify(0, "READY=1");
        if (reload.take()) server.reload_certificates();
        if (!stop.take()) continue;
        if (phase == Phase::starting) _exit(exit_ok);  // Do not wait for the pending call to a node.
        sd_notify(0, "STOPPING=1");
        server.stop();
    }
    if (const Result<void> served = server.result(); !served)
        return fail(served.error(),
                    served.error().code == Code::invalid_argument ? exit_configuration : exit_error);
    finish_log();
    return exit_ok;
}

int print(const std::string& text) {
    std::fputs(text.c_str(), stdout);
    return exit_ok;
}

}  // namespace

int main(int argc, char** argv) {
    open_missing_standard_files();
    std::signal(SIGPIPE, SIG_IGN);
    const Result<Arguments> flags = parse_flags({argv + std::min(argc, 1), argv + argc});
    if (!flags)
        return fail({Code::invalid_argument, flags.error().message + "; see kvetcd --help"}, exit_arguments);
    if (flags->contains("help")) return print(usage());
    if (flags->contains("version")) return print("kvetcd " KVBUS_VERSION "\n");
    const Result<Options> options = options_from(*flags);
    if (!options) return fail(options.error(), exit_configuration);
    Result<Certificates> certificates = read_certificates(*options, flags->contains("check-config"));
    if (!certificates) return fail(certificates.error(), exit_configuration);
    if (flags->contains("check-config")) return print("kvetcd: the configuration is good\n");
    set_log_level(options->log_level);
    set_log_format(options->log_format);
    return run(*options, std::move(*certificates));
}
