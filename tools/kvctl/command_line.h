// A command line as words: which of them names the command, and where the command begins that watch or lock
// shall run, whose words are none of ours. Pure.
#pragma once

#include <string>
#include <vector>

#include <kvbus/error.h>

namespace CLI {
class App;
}

namespace kvbus::kvctl {

struct CommandLine {
    std::vector<std::string> own;    // for the parser
    std::vector<std::string> run;    // the command that shall be run
    bool ends_at_separator = false;  // a -- with nothing behind it
};

// Splits where the named command declares it: see TrailingCommand.
[[nodiscard]] CommandLine split_command_line(const CLI::App& app, std::vector<std::string> words);

// The command that these words name so far, the innermost, and the flag whose value comes next, if any.
struct NamedCommand {
    const CLI::App* app = nullptr;
    std::string open_flag;
};
[[nodiscard]] NamedCommand named_command(const CLI::App& app, const std::vector<std::string>& words);

// What may follow this command: its own commands, and the long flags of it and of those around it.
[[nodiscard]] std::vector<std::string> command_names(const CLI::App& app);
[[nodiscard]] std::vector<std::string> flag_names(const CLI::App& app);

// The same words as the parser takes them for what they mean (base/flag_words.h).
[[nodiscard]] Result<std::vector<std::string>> words_for_parser(const CLI::App& app,
                                                                const std::vector<std::string>& words);

}  // namespace kvbus::kvctl
