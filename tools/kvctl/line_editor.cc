#include "kvctl/line_editor.h"

#include <algorithm>
#include <cerrno>
#include <clocale>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <system_error>
#include <utility>

#include <histedit.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/check.h"
#include "kvctl/shell_words.h"

namespace kvbus::kvctl {
namespace {

constexpr int history_lines_max = 1000;

// Keys as readline has them, where libedit has them otherwise or not for every terminal.
constexpr std::pair<const char*, const char*> key_bindings[] = {
    {"^I", "complete"},
    {"^C", "interrupt"},
    {"^Z", "suspend"},
    {"^R", "em-inc-search-prev"},
    {"^W", "ed-delete-prev-word"},
    {"^U", "vi-kill-line-prev"},
    {"\\e[1~", "ed-move-to-beg"},
    {"\\e[7~", "ed-move-to-beg"},
    {"\\e[4~", "ed-move-to-end"},
    {"\\e[8~", "ed-move-to-end"},
    {"\\e[3~", "ed-delete-next-char"},
    {"\\e[2~", "em-toggle-overwrite"},
    {"\\e[5~", "ed-search-prev-history"},
    {"\\e[6~", "ed-search-next-history"},
    {"\\e[1;5D", "ed-prev-word"},
    {"\\e[1;3D", "ed-prev-word"},
    {"\\e[1;5C", "em-next-word"},
    {"\\e[1;3C", "em-next-word"},
    {"\\e[3;5~", "em-delete-next-word"},
};

// What all of the words begin with.
std::string common_start(const std::vector<std::string>& words) {
    std::string start = words.front();
    for (const std::string& word : words) {
        const auto [end, unused] = std::ranges::mismatch(start, word);
        start.erase(end, start.end());
    }
    return start;
}

// A name cut within a character is worse than one that is shorter.
void drop_torn_character(std::string& text) {
    while (!text.empty() && (text.back() & 0xc0) == 0x80)
        text.pop_back();
    if (!text.empty() && (text.back() & 0x80) != 0) text.pop_back();
}

History* load_history(const std::filesystem::path& path) {
    History* lines = history_init();
    KV_CHECK(lines != nullptr);
    HistEvent event{};
    ::history(lines, &event, H_SETSIZE, history_lines_max);
    ::history(lines, &event, H_SETUNIQUE, 1);
    if (!path.empty()) ::history(lines, &event, H_LOAD, path.c_str());
    return lines;
}

}  // namespace

struct LineEditor::State {
    std::string prompt;
    std::filesystem::path path;
    Complete complete;
    EditLine* line = nullptr;
    History* history = nullptr;
    HistEvent event{};
    bool interrupted = false;
    bool continued = false;
    std::string second_prompt = "> ";

    // The file is read again first, since another kvctl may have added to it.
    void remember(const std::string& text) {
        ::history(history, &event, H_ENTER, text.c_str());
        if (path.empty() || may_hold_password(text)) return;
        const std::unique_ptr<History, void (*)(History*)> saved(load_history(path), history_end);
        ::history(saved.get(), &event, H_ENTER, text.c_str());
        const mode_t before = umask(S_IRWXG | S_IRWXO);  // values may be secrets
        ::history(saved.get(), &event, H_SAVE, path.c_str());
        umask(before);
    }

    static State& of(EditLine* line) {
        void* state = nullptr;
        el_get(line, EL_CLIENTDATA, &state);
        return *static_cast<State*>(state);
    }

    static char* show_prompt(EditLine* line) {
        State& state = of(line);
        return (state.continued ? state.second_prompt : state.prompt).data();
    }

    static unsigned char on_suspend(EditLine*, int) {
        std::raise(SIGTSTP);
        return CC_REDISPLAY;
    }

    // Ctrl-C is a key while a line is written: a signal would leave what was written on the line.
    static unsigned char on_interrupt(EditLine* line, int) {
        of(line).interrupted = true;
        std::fputs("^C\n", stdout);
        return CC_EOF;
    }

    static unsigned char on_tab(EditLine* line, int) {
        const LineInfo* info = el_line(line);
        const auto size = static_cast<std::size_t>(info->cursor - info->buffer);
        const Candidates found = of(line).complete(std::string_view(info->buffer, size));
        if (found.words.empty()) return CC_ERROR;
        const std::string written(info->cursor - found.replaced, info->cursor);
        if (found.words.size() > 1 || found.more) {
            std::string start = common_start(found.words);
            if (start != found.words.front()) drop_torn_character(start);
            if (start.size() > written.size() && !found.more) return replace(line, found.replaced, start);
            list(found);
            return CC_REDISPLAY;
        }
        return replace(line, found.replaced, found.words.front() + " ");
    }

    static unsigned char replace(EditLine* line, std::size_t bytes, const std::string& text) {
        const LineInfo* info = el_line(line);
        // It counts characters.
        const auto characters =
            std::count_if(info->cursor - bytes, info->cursor, [](char c) { return (c & 0xc0) != 0x80; });
        el_deletestr(line, static_cast<int>(characters));
        return el_insertstr(line, text.c_str()) == 0 ? CC_REFRESH : CC_ERROR;
    }

    static void list(const Candidates& found) {
        std::string text = "\n";
        for (const std::string& word : found.shown)
            text += word + "  ";
        std::fputs((text + (found.more ? "…\n" : "\n")).c_str(), stdout);
        std::fflush(stdout);
    }
};

LineEditor::LineEditor(std::string prompt, const std::filesystem::path& path, Complete complete)
    : state_(std::make_unique<State>()) {
    std::setlocale(LC_CTYPE, "");
    // In the C locale libedit drops every byte that is not ASCII.
    if (std::string_view(std::setlocale(LC_CTYPE, nullptr)) == "C") std::setlocale(LC_CTYPE, "C.UTF-8");
    State& state = *state_;
    state.prompt = std::move(prompt);
    state.path = path;
    state.complete = std::move(complete);
    state.line = el_init("kvctl", stdin, stdout, stderr);
    KV_CHECK(state.line != nullptr);
    state.history = load_history(path);
    el_set(state.line, EL_CLIENTDATA, &state);
    el_set(state.line, EL_PROMPT, State::show_prompt);
    el_set(state.line, EL_SIGNAL, 1);
    el_set(state.line, EL_EDITOR, "emacs");
    el_set(state.line, EL_HIST, ::history, state.history);
    el_set(state.line, EL_ADDFN, "complete", "completes the word", State::on_tab);
    el_set(state.line, EL_SETTY, "-d", "-isig", nullptr);
    el_set(state.line, EL_ADDFN, "interrupt", "drops the line", State::on_interrupt);
    el_set(state.line, EL_ADDFN, "suspend", "stops kvctl until fg", State::on_suspend);
    for (const auto& [key, action] : key_bindings)
        el_set(state.line, EL_BIND, key, action, nullptr);
    el_source(state.line, nullptr);  // ~/.editrc
}

void LineEditor::set_prompt(std::string prompt) {
    state_->prompt = std::move(prompt);
}

LineEditor::~LineEditor() {
    history_end(state_->history);
    el_end(state_->line);
}

std::optional<LineEditor::Line> LineEditor::next() {
    Line line;
    state_->interrupted = state_->continued = false;
    do {
        int length = 0;
        // By itself libedit shows the prompt first, and a Ctrl-D that answers it at once would be lost to the
        // terminal.
        el_set(state_->line, EL_PREP_TERM, 1);
        errno = 0;
        const char* text = el_gets(state_->line, &length);
        if (text == nullptr || length <= 0) {
            if (state_->interrupted || (length < 0 && errno == EINTR)) return Line{{}, true};
            return std::nullopt;
        }
        line.text += text;
        if (line.text.ends_with('\n')) line.text.pop_back();
        const std::size_t backslashes = line.text.size() - (line.text.find_last_not_of('\\') + 1);
        state_->continued = backslashes % 2 == 1;
        if (state_->continued) line.text.pop_back();
    } while (state_->continued);
    if (line.text.find_first_not_of(" \t") != std::string::npos) state_->remember(line.text);
    return line;
}

std::filesystem::path history_path() {
    const char* state = std::getenv("XDG_STATE_HOME");
    const char* home = std::getenv("HOME");
    std::filesystem::path directory;
    if (state != nullptr && *state == '/') {
        directory = state;
    } else if (home != nullptr && *home == '/') {
        directory = std::filesystem::path(home) / ".local" / "state";
    } else {
        return {};
    }
    directory /= "kvctl";
    std::error_code error;
    std::filesystem::create_directories(directory, error);
    return error ? std::filesystem::path{} : directory / "history";
}

}  // namespace kvbus::kvctl
