// Adds a command to the parser, with flags that outlive the parsing.
#pragma once

#include <memory>

#include "kvctl/command.h"

namespace kvbus::kvctl {

// Where the words of another program begin, for a command that runs one.
enum class TrailingCommand : std::uint8_t {
    none,
    after_separator,  // ARGUMENTS -- CMD…
    after_argument,   // ARGUMENT [--] CMD…
};
[[nodiscard]] TrailingCommand trailing_command_of(const CLI::App& command);

struct CommandText {
    const char* name;
    const char* what;
    const char* footer;  // with an example
    const char* alias = nullptr;
    TrailingCommand trailing = TrailingCommand::none;
};

// Of commands of which one must be given, as in "lease grant".
[[nodiscard]] CLI::App& add_group(CLI::App& parent, const char* name, const char* what, const char* footer);

// Returns the command, which has no flags yet.
CLI::App& add_command(CLI::App& parent, Command& chosen, const CommandText& text, Command run);

template <class Flags>
void add_command(CLI::App& parent, Command& chosen, const CommandText& text,
                 void (*add_flags)(CLI::App&, Flags&), Finish (*run)(const Globals&, const Flags&)) {
    const auto flags = std::make_shared<Flags>();
    const auto run_with_flags = [flags, run](const Globals& globals) { return run(globals, *flags); };
    add_flags(add_command(parent, chosen, text, run_with_flags), *flags);
}

}  // namespace kvbus::kvctl
