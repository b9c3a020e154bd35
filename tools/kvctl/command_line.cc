#include "kvctl/command_line.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include <CLI/CLI.hpp>

#include "base/flag_words.h"
#include "kvctl/add_command.h"

namespace kvbus::kvctl {
namespace {

bool is_flag(const std::string& word) {
    return word.size() > 1 && word.front() == '-';
}

// Of this command or of those around it.
FlagKind kind_of(const CLI::App* app, const std::string& flag) {
    for (; app != nullptr; app = app->get_parent()) {
        if (const CLI::Option* option = app->get_option_no_throw(flag))
            return option->get_items_expected_min() > 0 ? FlagKind::takes_value : FlagKind::toggle;
    }
    return FlagKind::unknown;
}

// A flag whose value is the next word.
bool takes_next_word(const CLI::App* app, const std::string& word) {
    return is_flag(word) && kind_of(app, word) == FlagKind::takes_value;
}

// Goes through the words as far as they are flags and names of commands.
struct Walk {
    const CLI::App* app;
    std::size_t at = 0;
    std::string open_flag = {};

    // To the first word that is no flag, no value of one, and no command.
    void to_argument(const std::vector<std::string>& words) {
        while (at < words.size() && words[at] != "--") {
            open_flag.clear();
            if (takes_next_word(app, words[at])) {
                open_flag = words[at];
                at += 2;
                if (at <= words.size()) open_flag.clear();
            } else if (is_flag(words[at])) {
                ++at;
            } else if (const CLI::App* inner = command(words[at])) {
                app = inner;
                ++at;
            } else {
                return;
            }
        }
    }

    [[nodiscard]] const CLI::App* command(const std::string& word) const {
        for (const CLI::App* inner : app->get_subcommands([](const CLI::App*) { return true; })) {
            if (inner->check_name(word)) return inner;
        }
        return nullptr;
    }
};

CommandLine cut(std::vector<std::string> words, std::size_t own, std::size_t run) {
    CommandLine line;
    line.ends_at_separator = run == words.size() && own < run;
    line.run.assign(std::make_move_iterator(words.begin() + static_cast<std::ptrdiff_t>(run)),
                    std::make_move_iterator(words.end()));
    words.resize(own);
    line.own = std::move(words);
    return line;
}

// The parser takes ++ for the end of a command, except behind --. So the arguments move there.
std::vector<std::string> with_arguments_last(const CLI::App& app, const std::vector<std::string>& words) {
    std::vector<std::string> flags, arguments{"--"};
    for (Walk walk{&app}; walk.at < words.size(); ++walk.at) {
        const auto position = [&] {
            return words.begin() + static_cast<std::ptrdiff_t>(std::min(walk.at, words.size()));
        };
        const auto first = position();
        walk.to_argument(words);
        flags.insert(flags.end(), first, position());
        if (walk.at >= words.size()) break;
        if (words[walk.at] == "--") {
            arguments.insert(arguments.end(), position() + 1, words.end());
            break;
        }
        arguments.push_back(words[walk.at]);
    }
    flags.insert(flags.end(), arguments.begin(), arguments.end());
    return flags;
}

}  // namespace

CommandLine split_command_line(const CLI::App& app, std::vector<std::string> words) {
    Walk walk{&app};
    walk.to_argument(words);
    const TrailingCommand trailing = trailing_command_of(*walk.app);
    if (trailing == TrailingCommand::after_separator) {
        const auto separator = std::ranges::find(words, "--");
        const auto own = static_cast<std::size_t>(separator - words.begin());
        const std::size_t run = std::min(own + 1, words.size());
        return cut(std::move(words), own, run);
    }
    if (trailing == TrailingCommand::after_argument && walk.at < words.size()) {
        const bool flags_ended = words[walk.at] == "--";
        walk.at += flags_ended ? 2 : 1;  // the argument
        if (!flags_ended) walk.to_argument(words);
        const std::size_t own = std::min(walk.at, words.size());
        const bool separated = own < words.size() && words[own] == "--";
        return cut(std::move(words), own, separated ? own + 1 : own);
    }
    return {std::move(words), {}};
}

NamedCommand named_command(const CLI::App& app, const std::vector<std::string>& words) {
    Walk walk{&app};
    while (walk.at < words.size()) {
        walk.to_argument(words);
        ++walk.at;
    }
    return {walk.app, walk.open_flag};
}

std::vector<std::string> command_names(const CLI::App& app) {
    std::vector<std::string> names;
    for (const CLI::App* inner : app.get_subcommands([](const CLI::App*) { return true; }))
        names.push_back(inner->get_name());
    return names;
}

std::vector<std::string> flag_names(const CLI::App& app) {
    std::vector<std::string> names;
    for (const CLI::App* command = &app; command != nullptr; command = command->get_parent()) {
        for (const CLI::Option* option : command->get_options()) {
            if (option->get_group().empty()) continue;  // hidden
            for (const std::string& name : option->get_lnames())
                names.push_back("--" + name);
        }
    }
    return names;
}

Result<std::vector<std::string>> words_for_parser(const CLI::App& app,
                                                  const std::vector<std::string>& words) {
    const CLI::App* const command = named_command(app, words).app;
    const bool has_plus_plus = std::ranges::find(words, "++") != words.end();
    return separate_values(has_plus_plus ? with_arguments_last(app, words) : words,
                           [command](const std::string& flag) { return kind_of(command, flag); });
}

}  // namespace kvbus::kvctl
