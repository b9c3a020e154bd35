#include <CLI/CLI.hpp>

#include "kvctl/add_command.h"
#include "kvctl/completion.h"
#include "kvctl/exit_status.h"
#include "kvctl/flags.h"

namespace kvbus::kvctl {
namespace {

std::optional<Shell> parse_shell(std::string_view name) {
    if (name == "bash") return Shell::bash;
    if (name == "zsh") return Shell::zsh;
    if (name == "fish") return Shell::fish;
    return std::nullopt;
}

struct CompletionFlags {
    Shell shell{};
    const CLI::App* program = nullptr;
};

void add_flags(CLI::App& app, CompletionFlags& flags) {
    add_parsed(app, "SHELL", flags.shell, parse_shell,
               {"SHELL", "is no shell that is known; use bash, zsh or fish", "bash, zsh or fish", true});
    flags.program = app.get_parent();
}

Finish completion(const Globals&, const CompletionFlags& flags) {
    return {exit_ok, completion_script(flags.shell, "kvctl", completed_commands(*flags.program)), {}};
}

}  // namespace

void add_completion_command(CLI::App& app, Command& chosen) {
    add_command(app, chosen,
                {"completion", "Prints a shell completion script",
                 "Examples: kvctl completion bash > /etc/bash_completion.d/kvctl\n"
                 "          source <(kvctl completion zsh)\n"
                 "          kvctl completion fish > ~/.config/fish/completions/kvctl.fish"},
                add_flags, completion);
}

}  // namespace kvbus::kvctl
