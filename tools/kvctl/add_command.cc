#include "kvctl/add_command.h"

#include <string>
#include <utility>

#include <CLI/CLI.hpp>

namespace kvbus::kvctl {
namespace {

struct Subcommand : CLI::App {
    Subcommand(CLI::App& parent, const CommandText& text)
        : App(text.what, text.name, &parent), trailing(text.trailing) {}
    TrailingCommand trailing;
};

}  // namespace

TrailingCommand trailing_command_of(const CLI::App& command) {
    const auto* declared = dynamic_cast<const Subcommand*>(&command);
    return declared == nullptr ? TrailingCommand::none : declared->trailing;
}

CLI::App& add_group(CLI::App& parent, const char* name, const char* what, const char* footer) {
    CLI::App* group = parent.add_subcommand(name, what);
    group->require_subcommand(1)->fallthrough();
    group->footer(footer);
    return *group;
}

CLI::App& add_command(CLI::App& parent, Command& chosen, const CommandText& text, Command run) {
    CLI::App* command = parent.add_subcommand(std::make_shared<Subcommand>(parent, text));
    command->footer(std::string(text.footer) + "\n\nkvctl --help shows the global options.");
    if (text.alias != nullptr) command->alias(text.alias);
    command->callback([&chosen, run = std::move(run)] { chosen = run; });
    return *command;
}

}  // namespace kvbus::kvctl
