// Adds a command to the parser, with flags that outlive the parsing.
#pragma once

#include <functional>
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

void add_command(CLI::App& parent, Command& chosen, const CommandText& text,
                 const std::function<void(CLI::App&)>& add_flags, Command run);
void add_command(CLI::App& parent, Command& chosen, const CommandText& text, Command run);  // without flags

template <class Flags>
void add_command(CLI::App& parent, Command& chosen, const CommandText& text,
                 void (*add_flags)(CLI::App&, Flags&), Finish (*run)(const Globals&, const Flags&)) {
    const auto flags = std::make_shared<Flags>();
    add_command(
        parent, chosen, text, [&](CLI::App& app) { add_flags(app, *flags); },
        [flags, run](const Globals& globals) { return run(globals, *flags); });
}

}  // namespace kvbus::kvctl
