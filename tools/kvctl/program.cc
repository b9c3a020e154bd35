#include "kvctl/program.h"

#include <algorithm>
#include <sstream>
#include <utility>

#include <CLI/CLI.hpp>
#include <unistd.h>

#include "base/version.h"
#include "kvctl/command_line.h"
#include "kvctl/commands.h"
#include "kvctl/exit_status.h"
#include "kvctl/output.h"
#include "kvctl/text/help_layout.h"
#include "kvctl/text/unknown_words.h"

namespace kvbus::kvctl {
namespace {

// The deepest command that was named: the one whose help is of use.
const CLI::App& innermost(const CLI::App& app) {
    const auto parsed = app.get_subcommands();
    return parsed.empty() ? app : innermost(*parsed.front());
}

std::string full_name(const CLI::App& app) {
    return app.get_parent() == nullptr ? app.get_name() : full_name(*app.get_parent()) + " " + app.get_name();
}

// These commands need no login, so that they work while the cluster is down.
bool works_offline(const CLI::App& app) {
    const std::string command = full_name(innermost(app)).substr(app.get_name().size());
    constexpr std::string_view offline[] = {
        " cluster recover",  " completion",      " context",          " help",
        " snapshot convert", " snapshot replay", " snapshot restore", " snapshot status",
        " snapshot verify",  " version"};
    return std::ranges::any_of(offline, [&](std::string_view each) { return command.starts_with(each); });
}

// What the parser could not make sense of, in the words of a person.
std::string explain(const CLI::App& app, const CLI::ParseError& error, const std::string& first_word) {
    // A command may have been found behind an unknown one, as in "usr get".
    const bool is_astray = !first_word.starts_with('-') && named_command(app, {first_word}).app == &app;
    const CLI::App& command = is_astray ? app : innermost(app);
    const std::string help = "; see " + full_name(command) + " --help";
    std::vector<std::string> left = app.remaining(true);
    std::erase(left, "--");
    if (left.empty()) return error.what() + help;
    const std::string& first = left.front();
    if (first.size() > 1 && first.front() == '-') return unknown_flag(first, flag_names(command)) + help;
    const std::vector<std::string> commands = command_names(command);
    return (commands.empty() ? "one argument too many: " + first : unknown_command(first, commands)) + help;
}

bool names_format(const std::vector<std::string>& words) {
    return std::any_of(words.begin(), std::ranges::find(words, "--"), [](const std::string& word) {
        return word.starts_with("-w") || word.starts_with("--write-out");
    });
}

// The parser takes its words last one first.
void parse(CLI::App& app, std::vector<std::string> words) {
    std::ranges::reverse(words);
    app.parse(std::move(words));
}

}  // namespace

void add_everything(CLI::App& app, GlobalFlags& flags, Command& chosen) {
    app.description("kvctl: the command-line client of kvbus");
    app.set_version_flag("--version", "kvctl " KVBUS_VERSION, "Show the version and exit");
    app.set_help_flag("-h,--help", "Show this help and exit");
    app.require_subcommand(0, 1);
    app.fallthrough();
    add_global_flags(app, flags);
    const auto is_ungrouped = [&](CLI::App* command) { return command->get_group() == app.get_group(); };
    for (const CommandSection& section : command_sections()) {
        for (AddCommands* add : section.commands)
            add(app, chosen);
        for (CLI::App* command : app.get_subcommands(is_ungrouped))
            command->group(section.heading);
    }
    app.footer(
        "The global options may come before or after the command. Without a command, on a terminal: "
        "repl.\n\n"
        "Exit status: 0 ok, 1 error, 2 no connection, 3 bad input, 4 refused by the cluster, 5 unhealthy, "
        "or\n"
        "a watch that the cluster ended, 6 a condition does not hold, 7 a lock or leadership was lost, 128 "
        "bad\n"
        "arguments.\n\n"
        "Example: kvctl --endpoints tcp://127.0.0.1:4370 put greeting hello");
}

Finish run_words(std::vector<std::string> words, Session& session, const Globals* shell) {
    CLI::App app{"", "kvctl"};
    GlobalFlags flags;
    Command chosen;
    add_everything(app, flags, chosen);
    CommandLine line = split_command_line(app, std::move(words));
    const std::string first_word = line.own.empty() ? "" : line.own.front();
    const bool format_demanded = names_format(line.own);
    const bool ends_literally = line.own.end() - std::ranges::find(line.own, "--") == 2;
    const std::vector<std::string> typed = line.own;
    const std::vector<std::string> defaults =
        shell != nullptr ? global_words(*shell) : std::vector<std::string>{};
    line.own.insert(line.own.begin(), defaults.begin(), defaults.end());
    auto own = words_for_parser(app, line.own);
    if (!own.ok()) return fail(exit_arguments, own.error().message + "; see kvctl --help");
    line.own = std::move(*own);
    try {
        parse(app, line.own);
        if (!chosen && isatty(STDIN_FILENO) != 0) {
            line.own.emplace_back("repl");
            parse(app, std::move(line.own));
        }
    } catch (const CLI::Success& success) {  // --help, --version
        std::ostringstream out;
        app.exit(success, out, out);
        const std::size_t columns = terminal_columns();
        return {exit_ok, wrapped_help(out.str(), columns != 0 ? columns : usual_columns), {}};
    } catch (const CLI::ParseError& error) {
        return fail(exit_arguments, explain(app, error, first_word));
    }
    if (!chosen) return fail(exit_arguments, "a command is missing; see kvctl --help");
    if (line.ends_at_separator)
        return fail(exit_arguments, "there is no command behind --; leave out --, or say what to run");
    Result<Globals> globals = check(flags, app, typed, shell);
    if (!globals.ok()) return fail(exit_arguments, globals.error().message);
    globals->run = std::move(line.run);
    globals->print.demanded = format_demanded;
    globals->ends_literally = ends_literally;
    globals->session = &session;
    if (!globals->user.empty() && !works_offline(app)) {
        const bool is_of_shell = shell != nullptr && !names_flag(typed, "--context");
        globals->token.clear();
        const Result<std::string> token =
            session.log_in(*globals, password_of(flags), is_of_shell ? shell->context : globals->context);
        if (!token.ok()) return fail(token.error());
        globals->token = *token;
    }
    return chosen(*globals);
}

int write_finish(const Finish& finish, const std::string& before_errors) {
    const bool written = write_out(finish.out);
    for (const std::string& error : finish.errors)
        write_error(before_errors + error);
    if (written) return finish.status;
    // Nobody shall repeat an incr for want of its output.
    const bool done = finish.status == exit_ok;
    write_error(before_errors + (done ? "the command was carried out, but " : "") + cannot_write);
    return exit_error;
}

}  // namespace kvbus::kvctl
