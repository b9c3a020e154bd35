#include "kvctl/completion.h"

#include <algorithm>
#include <set>
#include <sstream>

#include <CLI/CLI.hpp>

#include "base/text.h"
#include "kvctl/add_command.h"

namespace kvbus::kvctl {
namespace {

std::vector<Completed> flags_of(const CLI::App& app) {
    std::vector<Completed> flags;
    for (const CLI::Option* option : app.get_options()) {
        if (option->get_group().empty()) continue;  // hidden
        const bool takes_value = option->get_items_expected_min() > 0;
        for (const std::string& name : option->get_lnames())
            flags.push_back({"--" + name, option->get_description(), takes_value});
        for (const std::string& name : option->get_snames())
            flags.push_back({"-" + name, option->get_description(), takes_value});
    }
    return flags;
}

bool takes_files(const CLI::App& app) {
    return app.get_option_no_throw("FILE") != nullptr || app.get_option_no_throw("DATA_DIR") != nullptr ||
           trailing_command_of(app) != TrailingCommand::none;
}

bool names_a_file(std::string_view flag) {
    return flag == "--file" || flag == "--data-dir" || flag == "--into";
}

void collect(const CLI::App& app, const std::string& path, const std::vector<Completed>& outer_flags,
             std::vector<CompletedCommand>& all) {
    const std::vector<const CLI::App*> children = app.get_subcommands([](const CLI::App*) { return true; });
    CompletedCommand command{path, {}, flags_of(app), takes_members(app), takes_files(app)};
    for (const CLI::App* child : children)
        command.commands.push_back({child->get_name(), child->get_description()});
    for (const Completed& flag : outer_flags) {
        if (std::ranges::find(command.flags, flag.word, &Completed::word) == command.flags.end())
            command.flags.push_back(flag);
    }
    const std::vector<Completed> flags = command.flags;
    all.push_back(std::move(command));
    for (const CLI::App* child : children)
        collect(*child, path.empty() ? child->get_name() : path + " " + child->get_name(), flags, all);
}

std::string words(const std::vector<Completed>& items) {
    return joined_by(items, " ", [](const Completed& item) { return item.word; });
}

// " get" | "lease grant": each command behind the ones before it.
std::string steps(const std::vector<CompletedCommand>& commands) {
    std::string text;
    for (const CompletedCommand& command : commands) {
        if (command.path.empty()) continue;
        const bool outer = command.path.find(' ') == std::string::npos;
        text += (text.empty() ? "\"" : " | \"") + std::string(outer ? " " : "") + command.path + "\"";
    }
    return text;
}

// Sets `commands`, `flags`, `members` and `files` to what may follow, in the syntax that bash and zsh share.
std::string cases(const std::vector<CompletedCommand>& commands) {
    std::set<std::string> open_flags;
    std::string text = "    case \"$named\" in\n";
    for (const CompletedCommand& command : commands) {
        text += "        \"" + command.path + "\") commands=\"" + words(command.commands) + "\" flags=\"" +
                words(command.flags) + "\"" + (command.takes_members ? " members=1" : "") +
                (command.takes_files ? " files=1" : "") + " ;;\n";
        for (const Completed& flag : command.flags)
            if (flag.takes_value) open_flags.insert(flag.word);
    }
    text +=
        "    esac\n    [[ $current == -* ]] && commands=$flags members= files=\n    case \"$before\" in\n";
    for (const std::string& flag : open_flags)
        text += "        " + flag + ") commands=\"" + values_of_flag(flag) +
                "\" members= files=" + (names_a_file(flag) ? "1" : "") + " ;;\n";
    return text + "    esac\n";
}

std::string step_loop(const std::string& words, const std::vector<CompletedCommand>& commands) {
    return "    for word in " + words + "; do\n        case \"$named $word\" in\n            " +
           steps(commands) + ") named=\"${named:+$named }$word\" ;;\n        esac\n    done\n";
}

// A pipeline that prints them. A shell expands the words that it offers, so only plain names pass.
std::string member_names(const std::string& program, const std::string& endpoints_flag) {
    return program + " " + endpoints_flag +
           " --command-timeout 1s -w simple member list 2>/dev/null | cut -d, -f3 | cut -c2- | grep -x "
           "'[[:alnum:]._-]*'";
}

// Asks the cluster that the line names. `match` is the shell's first group of a regular expression.
std::string ask_for_members(const std::string& program, const std::string& line, const std::string& match) {
    return "    local endpoints= pattern='--endpoints[= ]+([^ ]+)'\n    [[ " + line +
           " =~ $pattern ]] && endpoints=--endpoints=" + match + "\n    [[ -n $members ]] && commands=$(" +
           member_names(program, "${endpoints:+\"$endpoints\"}") + ")\n";
}

std::string bash_script(const std::string& program, const std::vector<CompletedCommand>& commands) {
    return "_" + program +
           "() {\n"
           "    local current=${COMP_WORDS[COMP_CWORD]} before=${COMP_WORDS[COMP_CWORD - 1]}\n"
           "    [[ $current == = ]] && current=\n"
           "    [[ $before == = ]] && before=${COMP_WORDS[COMP_CWORD - 2]}\n"
           "    local named= word commands= flags= members= files=\n" +
           step_loop("\"${COMP_WORDS[@]:1:COMP_CWORD-1}\"", commands) + cases(commands) +
           ask_for_members(program, "$COMP_LINE", "${BASH_REMATCH[1]}") +
           "    [[ -n $files ]] || compopt +o default 2>/dev/null\n"
           "    COMPREPLY=($(compgen -W \"$commands\" -- \"$current\"))\n"
           "}\n"
           "complete -o default -F _" +
           program + " " + program + "\n";
}

std::string zsh_script(const std::string& program, const std::vector<CompletedCommand>& commands) {
    return "#compdef " + program + "\n_" + program +
           "() {\n"
           "    local current=$PREFIX before=$words[CURRENT-1]\n"
           "    local named= word commands= flags= members= files=\n" +
           step_loop("\"${(@)words[2,CURRENT-1]}\"", commands) + cases(commands) +
           ask_for_members(program, "$BUFFER", "$match[1]") +
           "    if [[ -n $files ]]; then _files; else compadd -- ${=commands}; fi\n"
           "}\n"
           "if [[ $funcstack[1] == _" +
           program + " ]]; then _" + program + " \"$@\"; else compdef _" + program + " " + program + "; fi\n";
}

std::string fish_quoted(const std::string& text) {
    std::string out = "'";
    for (const char c : text) {
        if (c == '\'' || c == '\\') out += '\\';
        out += c;
    }
    return out + "'";
}

// The command line names this command so far, and none within it.
std::string fish_condition(const CompletedCommand& command) {
    std::string text;
    std::istringstream path(command.path);
    for (std::string name; path >> name;)
        text += (text.empty() ? "" : "; and ") + ("__fish_seen_subcommand_from " + name);
    if (command.commands.empty()) return text;
    if (text.empty()) return "__fish_use_subcommand";
    return text + "; and not __fish_seen_subcommand_from " + words(command.commands);
}

std::string fish_script(const std::string& program, const std::vector<CompletedCommand>& commands) {
    std::string text;
    for (const CompletedCommand& command : commands) {
        const std::string start =
            "complete -c " + program + " -n " + fish_quoted(fish_condition(command)) + " ";
        if (!command.takes_files) text += start + "-f\n";
        if (command.takes_members) {
            const std::string endpoints =
                "(commandline -p | string match -r -- '--endpoints[= ]+[^ ]+' | string replace -r ' +' =)";
            text += start + "-a " + fish_quoted("(" + member_names(program, endpoints) + ")") + "\n";
        }
        for (const Completed& inner : command.commands)
            text += start + "-f -a " + inner.word + " -d " + fish_quoted(inner.what) + "\n";
        for (const Completed& flag : command.flags) {
            const bool is_long = flag.word.starts_with("--");
            const std::string value = !flag.takes_value ? ""
                                      : names_a_file(flag.word)
                                          ? " -r -F"
                                          : " -x -a " + fish_quoted(values_of_flag(flag.word));
            text += start + (is_long ? "-l " + flag.word.substr(2) : "-s " + flag.word.substr(1)) + value +
                    " -d " + fish_quoted(flag.what) + "\n";
        }
    }
    return text;
}

}  // namespace

std::string values_of_flag(std::string_view flag) {
    if (flag == "-w" || flag == "--write-out") return "simple table wide json fields jsonl";
    if (flag == "--sort-by") return "CREATE KEY MODIFY VALUE VERSION";
    if (flag == "--order") return "ASCEND DESCEND";
    if (flag == "--consistency") return "l s";
    if (flag == "--load") return "s m l xl";
    return "";
}

bool takes_members(const CLI::App& command) {
    return command.get_option_no_throw("MEMBER") != nullptr || command.get_name() == "replace";
}

std::vector<CompletedCommand> completed_commands(const CLI::App& app) {
    std::vector<CompletedCommand> all;
    collect(app, "", {}, all);
    return all;
}

std::string completion_script(Shell shell, const std::string& program,
                              const std::vector<CompletedCommand>& commands) {
    switch (shell) {
        case Shell::bash:
            return bash_script(program, commands);
        case Shell::zsh:
            return zsh_script(program, commands);
        case Shell::fish:
            break;
    }
    return fish_script(program, commands);
}

}  // namespace kvbus::kvctl
