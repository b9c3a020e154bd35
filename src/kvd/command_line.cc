#include "kvd/command_line.h"

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <string_view>
#include <utility>

#include <CLI/CLI.hpp>
#include <unistd.h>

#include "base/flag_words.h"
#include "base/log.h"
#include "base/nearest_name.h"
#include "base/version.h"
#include "base/write_within.h"
#include "config/settings_file.h"
#include "config/variables.h"
#include "kvd/environment.h"
#include "kvd/exit_status.h"

namespace kvbus::kvd {
namespace {

// deploy/manual.py reads these headings.
std::string help_group_of(Section section) {
    return section == Section::api ? "Options of the etcd API" : std::string(title_of(section)) + " options";
}

// Before the file is read.
std::map<std::string, std::string> origins_in(const CLI::App& app, const std::vector<std::string>& words) {
    std::map<std::string, std::string> origins;
    for (const SettingRow& flag : setting_table()) {
        const std::string name = "--" + std::string(flag.name);
        if (app.get_option(name)->count() == 0) continue;
        const bool is_flag = std::ranges::any_of(
            words, [&](const std::string& word) { return word == name || word.starts_with(name + "="); });
        origins[flag.name] = is_flag ? flag_origin : variable_of(flag.name);
    }
    return origins;
}

// Of the program, or else of one of its commands.
FlagKind kind_of(const CLI::App& app, const std::string& flag) {
    if (const CLI::Option* option = app.get_option_no_throw(flag))
        return option->get_items_expected_min() > 0 ? FlagKind::takes_value : FlagKind::toggle;
    for (const CLI::App* command : app.get_subcommands([](const CLI::App*) { return true; })) {
        if (const FlagKind kind = kind_of(*command, flag); kind != FlagKind::unknown) return kind;
    }
    return FlagKind::unknown;
}

// What the parser could not make sense of, in the words of a person.
std::string explain(const CLI::App& app, const CLI::ParseError& error) {
    for (const CLI::Option* option : app.get_options()) {
        if (option->count() > 1 && option->get_items_expected_min() > 0)
            return option->get_name() + " is given " + std::to_string(option->count()) +
                   " times; give it once, and where it takes several values, with commas between them";
    }
    const auto left = app.remaining(true);
    if (left.empty()) return error.what();
    const std::string& word = left.front();
    const std::string unknown = (word.starts_with('-') ? "unknown flag " : "unknown command ") + word;
    const auto commands = app.get_subcommands();
    if (commands.empty()) return unknown + suggestion(word, flag_names());
    if (kind_of(app, word) != FlagKind::unknown)
        return "'kvd " + commands.front()->get_name() + "' does not take " + word;
    std::vector<std::string_view> names;
    for (const CLI::Option* option : commands.front()->get_options())
        names.insert(names.end(), option->get_lnames().begin(), option->get_lnames().end());
    return unknown + suggestion(word, names);
}

// Cleans the variables of the settings in place, takes away what only looks like a setting, and returns what
// looks like none.
Result<std::vector<std::string>> check_environment() {
    std::vector<Variable> variables;
    for (char** entry = environ; *entry != nullptr; ++entry)
        if (auto variable = variable_in(*entry, variable_of(""))) variables.push_back(std::move(*variable));
    auto names = flag_names();
    names.emplace_back("config");
    std::vector<std::string> environment;
    for (const Variable& variable : variables) {
        const auto& [name, value] = variable;
        environment.push_back(name + "=" + value);
        if (std::ranges::count(names, name, variable_of) == 0) continue;
        if (is_service_link(name, value)) {
            unsetenv(name.c_str());
            continue;
        }
        if (const Result<void> checked = check_no_comment(variable); !checked) return checked.error();
        // A list may span lines, as in a block of YAML.
        const bool is_list = value.find(',') != value.npos && value.find('"') == value.npos;
        if (const Result<void> checked = check_no_stray_quote(variable); !checked && !is_list)
            return checked.error();
        if (const char* given = std::getenv(name.c_str()); given == nullptr || given != value)
            setenv(name.c_str(), value.c_str(), 1);
    }
    return unknown_variables(environment, names);
}

Exit refuse(const std::string& why) {
    write_within(STDERR_FILENO, journal_priority(LogLevel::error) + ("kvd: " + why) + "; see kvd --help\n",
                 last_words_max);
    return {exit_arguments};
}

}  // namespace

Result<CommandLine> command_line_with(GivenSettings given) {
    auto unknown = check_environment();
    if (!unknown.ok()) return unknown.error();
    const auto value_of = [](std::string_view flag) {
        const char* const value = std::getenv(variable_of(flag).c_str());
        return std::string(value == nullptr ? "" : value);
    };
    for (const SettingRow& flag : setting_table()) {
        if (!value_of(flag.name).empty() && given.origins.emplace(flag.name, variable_of(flag.name)).second)
            flag.parse_into(given.flags, value_of(flag.name));
    }
    auto settings = with_file(given, value_of("config"));
    if (!settings.ok()) return settings.error();
    return CommandLine{.settings = std::move(*settings),
                       .without_file = std::move(given),
                       .config_path = value_of("config"),
                       .unknown_variables = std::move(*unknown)};
}

std::variant<CommandLine, Exit> parse_command_line(int argc, const char* const* argv) {
    CommandLine line;
    CLI::App app{
        "kvd: a member of a kvbus cluster, a replicated key-value store. By default, kvd runs a "
        "single-member cluster.",
        "kvd"};
    app.set_version_flag("--version", "kvd " KVBUS_VERSION);
    app.footer(
        "Every flag can also be set as KVD_… in the environment (KVD_DATA_DIR; an empty variable is "
        "ignored), "
        "or in the TOML file of --config. SIGHUP reloads the marked settings from that file.\n"
        "Example: kvd --name n1 --data-dir /var/lib/kvbus\n"
        "         kvd dev            (three members on this machine, for trying things out)");
    std::map<std::string, std::string> texts;
    for (const auto& flag : setting_table()) {
        std::string& value = texts[flag.name] = flag.text_in(line.without_file.flags);
        const std::string name = "--" + std::string(flag.name);
        const std::string help = flag.description() + (flag.changes_while_running ? " [SIGHUP]" : "");
        auto* option = flag.is_switch() ? app.add_flag(name, value, help) : app.add_option(name, value, help);
        option->envname(variable_of(flag.name))->group(help_group_of(flag.section));
        if (!value.empty() && !flag.is_switch()) option->capture_default_str();
    }
    app.add_option("--config", line.config_path, "TOML file with flags' names as keys")
        ->envname("KVD_CONFIG");
    bool check_only = false;
    app.add_flag("--check-config", check_only, "Validate the configuration and exit");

    auto* dev = app.add_subcommand("dev", "Run a whole local cluster until Ctrl-C");
    const std::string flags_only = "These flags have no environment variables or configuration keys.";
    dev->footer(flags_only + "\nExample: kvd dev --nodes 5 --etcd");
    dev->add_option("--nodes", line.dev.nodes, "Number of members")
        ->check(CLI::Range(1, 9))
        ->capture_default_str();
    dev->add_option("--base-port", line.dev.base_port,
                    "Client port of n1; each further member adds 10, and a peer port is the client port + 1")
        ->check(CLI::Range(1024, 65000))
        ->capture_default_str();
    dev->add_option("--data-dir", line.dev.data_dir,
                    "Keep the data here (default: temporary, removed at the end)");

    dev->add_flag("--keys", line.dev.has_keys,
                  "Enable authentication; the key files are written beside the data");
    dev->add_flag("--etcd", line.dev.has_etcd, "Serve etcd's API, at the client port + 3");
    dev->add_flag("--http", line.dev.has_http, "Serve the status page and metrics, at the client port + 2");
    auto* recover = app.add_subcommand("recover", "What 'kvctl cluster recover' runs")->footer(flags_only);
    recover->add_option("--data-dir", line.recover.data_dir, "Of a member of the lost cluster")->required();
    recover->add_option("--bump-revision", line.recover.bump, "Go on from so many revisions later");
    recover->add_option(
        "--into", line.recover.into,
        "New data directory, the beginning of a new cluster (default: only say what is there)");

    auto unknown = check_environment();
    if (!unknown.ok()) return refuse(unknown.error().message);
    line.unknown_variables = std::move(*unknown);
    const bool is_dev = argc > 1 && argv[1] == dev->get_name();  // whose --keys takes no value
    auto words = separate_values({argv + std::min(argc, 1), argv + argc}, [&](const std::string& flag) {
        return kind_of(is_dev && kind_of(*dev, flag) != FlagKind::unknown ? *dev : app, flag);
    });
    if (!words.ok()) return refuse(words.error().message);
    try {
        std::ranges::reverse(*words);  // the parser takes the last one first
        app.parse(std::vector(*words));
    } catch (const CLI::CallForHelp&) {
        std::fputs(app.help().c_str(), stdout);
        return Exit{exit_ok};
    } catch (const CLI::CallForVersion& version) {
        std::puts(version.what());
        return Exit{exit_ok};
    } catch (const CLI::ParseError& error) {
        return refuse(explain(app, error));
    }
    line.without_file.origins = origins_in(app, *words);
    for (const auto& [name, origin] : line.without_file.origins)
        find_flag(name)->parse_into(line.without_file.flags, texts[name]);
    auto settings = with_file(line.without_file, line.config_path);
    if (!settings.ok()) return refuse(settings.error().message);
    line.settings = std::move(*settings);
    if (dev->parsed()) line.task = Task::dev;
    if (recover->parsed()) line.task = Task::recover;
    if (check_only) line.task = Task::check_config;
    return line;
}

}  // namespace kvbus::kvd
