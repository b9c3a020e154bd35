#include "kvctl/word_completion.h"

#include <algorithm>

#include <CLI/CLI.hpp>

#include "kvctl/command_line.h"
#include "kvctl/completion.h"
#include "kvctl/shell_words.h"

namespace kvbus::kvctl {
namespace {

constexpr std::size_t keys_max = 50;

bool takes_keys(const CLI::App& app) {
    for (const char* name : {"KEY", "PREFIX", "NAME"}) {
        if (app.get_option_no_throw(name) != nullptr) return true;
    }
    return false;
}

void keep_beginning_with(const std::string& start, std::vector<std::string>& words) {
    std::erase_if(words, [&](const std::string& word) { return !word.starts_with(start); });
    std::ranges::sort(words);
    words.erase(std::unique(words.begin(), words.end()), words.end());
}

}  // namespace

Candidates complete_line(const CLI::App& app, std::string_view line, const FindKeys& find_keys,
                         const FindMembers& find_members) {
    const WrittenWords written = written_words(line);
    const NamedCommand named = named_command(app, written.before);
    const bool arguments_only = std::ranges::find(written.before, "--") != written.before.end();
    std::vector<std::string> words;
    bool are_keys = false;
    if (!named.open_flag.empty()) {
        words = *shell_words(values_of_flag(named.open_flag));
    } else if (written.last.starts_with('-') && !arguments_only) {
        words = flag_names(*named.app);
    } else if (!command_names(*named.app).empty()) {
        words = command_names(*named.app);
    } else if (named.app->get_name() == "help") {
        words = command_names(app);
    } else if (takes_members(*named.app)) {
        if (find_members) words = find_members();
    } else if (named.app->get_name() == "completion") {
        words = {"bash", "zsh", "fish"};
    } else if (takes_keys(*named.app)) {
        words = find_keys(written.last, keys_max);
        are_keys = true;
    }
    keep_beginning_with(written.last, words);
    Candidates candidates{.replaced = written.last_as_is.size()};
    for (const std::string& word : words) {
        if (candidates.words.size() == keys_max && are_keys) {
            candidates.more = true;
            break;
        }
        candidates.words.push_back(shell_quoted(word));
        candidates.shown.push_back(shell_quoted(word));
    }
    return candidates;
}

}  // namespace kvbus::kvctl
