#include <cstdio>
#include <iostream>
#include <sstream>

#include <CLI/CLI.hpp>
#include <unistd.h>

#include "kvctl/add_command.h"
#include "kvctl/exit_status.h"
#include "kvctl/global_flags.h"
#include "kvctl/interruption.h"
#include "kvctl/key_range.h"
#include "kvctl/line_editor.h"
#include "kvctl/line_reader.h"
#include "kvctl/program.h"
#include "kvctl/shell_words.h"
#include "kvctl/word_completion.h"

namespace kvbus::kvctl {
namespace {

// Runs lines with the flags of the command line that began it; a line's own come later, and count.
class Repl {
  public:
    Repl(Globals globals, bool is_typed) : globals_(std::move(globals)), is_typed_(is_typed) {}

    [[nodiscard]] bool wants_to_end() const { return wants_to_end_; }
    [[nodiscard]] int status() const { return status_; }
    [[nodiscard]] std::string prompt() const { return cluster_name(globals_) + "> "; }

    // `place` stands before each error. Errors end nothing.
    void run(const std::string& line, const std::string& place) {
        const auto words = words_of(line);
        if (!words.ok()) {
            status_ = write_finish(fail(exit_arguments, words.error().message), place);
        } else if (words->size() == 1 && (words->front() == "exit" || words->front() == "quit")) {
            wants_to_end_ = true;
        } else if (!words->empty()) {
            run_command(*words, place);
        }
    }

    [[nodiscard]] std::vector<std::string> find_keys(const std::string& prefix, std::size_t max) const {
        const KeyRange range = *key_range({.key = prefix, .prefix = true});
        const auto found = hurried_client().get(
            range.key,
            {.range_end = range.range_end, .limit = max + 1, .serializable = true, .keys_only = true});
        std::vector<std::string> keys;
        if (!found.ok()) return keys;
        for (const KeyValue& entry : found->kvs)
            keys.push_back(entry.key);
        return keys;
    }

    [[nodiscard]] std::vector<std::string> find_members() const {
        const auto list = client::roster(hurried_client());
        std::vector<std::string> names;
        if (!list.ok()) return names;
        for (const Member& member : list->members)
            names.push_back(member.name);
        return names;
    }

  private:
    // For completion, which nobody waits long for.
    [[nodiscard]] Client& hurried_client() const {
        Globals hurried = globals_;
        hurried.timeout = hurried.dial_timeout = std::chrono::milliseconds{500};
        return completing_.client(hurried);
    }

    // A line may be pasted from a manual, and be meant for a shell: "del a |wc" must not remove a range.
    [[nodiscard]] Result<std::vector<std::string>> words_of(const std::string& line) const {
        auto words = shell_words(line);
        if (!words.ok()) return words;
        auto first = words->begin();
        if (first != words->end() && *first == "$") ++first;
        if (first != words->end() && (*first == "kvctl" || first->ends_with("/kvctl"))) ++first;
        const std::string sign = is_typed_ || first != words->begin() ? shell_operator(line) : "";
        if (!sign.empty())
            return Error{
                Code::invalid_argument,
                sign + ": pipes and redirections need a shell; a KEY or VALUE like this goes in quotes"};
        words->erase(words->begin(), first);
        return words;
    }

    void run_command(const std::vector<std::string>& given, const std::string& place) {
        if (const int status = write_finish(run_words(given, *globals_.session, &globals_), place);
            status != 0)
            status_ = status;
        const std::string context = globals_.session->take_next_context();
        if (context.empty()) return;
        const Result<Selection> next =
            select_cluster({.context = context, .dial_timeout = globals_.dial_timeout}, &globals_);
        if (next) {
            static_cast<Selection&>(globals_) = *next;
            return;
        }
        // The next lines are not meant for the old cluster.
        status_ = write_finish(fail_on_argument(next.error()), place);
        wants_to_end_ = true;
    }

    Globals globals_;
    bool is_typed_;
    mutable std::istringstream no_values_;
    mutable Session completing_{no_values_};
    int status_ = exit_ok;
    bool wants_to_end_ = false;
};

Finish on_terminal(const Globals& globals) {
    Repl repl(globals, true);
    CLI::App app{"", "kvctl"};
    GlobalFlags flags;
    Command chosen;
    add_everything(app, flags, chosen);
    const auto find_keys = [&](const std::string& prefix, std::size_t max) {
        return repl.find_keys(prefix, max);
    };
    LineEditor editor(repl.prompt(), history_path(), [&](std::string_view line) {
        return complete_line(app, line, find_keys, [&] { return repl.find_members(); });
    });
    Interruption interruption;  // Ctrl-C ends a line, or the command that runs
    while (!repl.wants_to_end()) {
        interruption.forget();
        editor.set_prompt(repl.prompt());
        const auto line = editor.next();
        if (!line) return {exit_ok, "\n", {}};
        if (!line->interrupted) repl.run(line->text, "");
        if (interruption.signal() == SIGTERM || interruption.signal() == SIGHUP) break;
        std::cin.clear();
        std::clearerr(stdin);
    }
    return {};
}

// A value on stdin would be the rest of the script.
Finish on_script(const Globals& globals, LineReader& lines) {
    Repl repl(globals, false);
    while (!repl.wants_to_end()) {
        const auto line = lines.next();
        if (!line.ok()) return fail(line.error());
        if (!*line) break;
        repl.run(**line, lines.place());
    }
    return {repl.status(), {}, {}};
}

Finish repl(const Globals& globals) {
    if (globals.session->in_repl()) return fail(exit_arguments, "this is the repl already");
    std::istringstream no_values;
    LineReader script(std::cin);
    const bool is_typed = isatty(STDIN_FILENO) != 0;
    globals.session->enter_repl(no_values, is_typed ? nullptr : &script);
    Finish finish = is_typed ? on_terminal(globals) : on_script(globals, script);
    globals.session->leave_repl(std::cin);
    return finish;
}

}  // namespace

void add_repl_command(CLI::App& app, Command& chosen) {
    add_command(
        app, chosen,
        {"repl", "Runs an interactive shell, or a script, over one connection",
         "Each line is a kvctl command with shell quoting; global options apply to that line only. help "
         "lists the commands, and exit or Ctrl-D quits. On a terminal, Tab completes commands, flags and\n"
         "keys, and the history is kept in ~/.local/state/kvctl/history (or under $XDG_STATE_HOME). In a "
         "piped script, an error reports its line number and execution continues.\n\n"
         "Exit status, of a script: 0, or that of the last command that failed.\n\n"
         "Examples: kvctl --endpoints tcp://127.0.0.1:4370 repl\n"
         "          printf 'put a 1\\nincr a\\n' | kvctl repl"},
        repl);
}

}  // namespace kvbus::kvctl
