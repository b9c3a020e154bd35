// edit: changes a value in the user's editor, and saves it by compare-and-swap.
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <fstream>

#include <unistd.h>

#include "base/clock.h"
#include "kvctl/add_command.h"
#include "kvctl/child_process.h"
#include "kvctl/exit_status.h"
#include "kvctl/flags.h"
#include "kvctl/input.h"
#include "kvctl/interruption.h"
#include "kvctl/output.h"
#include "kvctl/text_forms.h"

namespace kvbus::kvctl {
namespace {

void add_edit_flags(CLI::App& app, std::string& key) {
    add_required(app, "KEY", key, "The key; it is created if it is missing");
}

std::string first_variable_of(std::initializer_list<const char*> names, const char* otherwise) {
    for (const char* name : names)
        if (std::string value = environment_variable(name); !value.empty()) return value;
    return otherwise;
}

// The directory is private, also for the editor's swap files. The key's extension enables highlighting.
Result<std::filesystem::path> write_draft(const std::string& key, const std::string& value) {
    std::string directory = first_variable_of({"TMPDIR"}, "/tmp") + "/kvctl-edit.XXXXXX";
    if (mkdtemp(directory.data()) == nullptr)
        return Error{Code::io, directory + " cannot be created: " + std::strerror(errno) + "; set TMPDIR"};
    const std::size_t dot = key.find_last_not_of("abcdefghijklmnopqrstuvwxyz");
    const bool has_extension = dot != std::string::npos && key[dot] == '.' && key.size() - dot <= 8;
    const std::string path = directory + "/value" + (has_extension ? key.substr(dot) : "");
    std::ofstream file(path, std::ios::binary);
    if (file << value << std::flush) return std::filesystem::path(path);
    return Error{Code::io, path + " cannot be written: " + std::strerror(errno)};
}

Result<std::string> run_editor(const std::filesystem::path& draft) {
    const std::string editor = first_variable_of({"VISUAL", "EDITOR"}, "vi");
    Interruption interruption;
    Result<ChildProcess> child =
        ChildProcess::start({"sh", "-c", editor + " \"$1\"", "sh", draft}, {"KVCTL_PASSWORD"});
    if (!child) return child.error();
    std::optional<int> status;
    while (!(status = child->wait(between_looks))) {
        if (interruption.signal() != 0 && interruption.signal() != SIGINT)
            (void)child->terminate();  // Ctrl-C is the editor's
        interruption.forget();
    }
    if (*status != 0)
        return Error{Code::io,
                     "the editor " + go_quoted(editor) + " has failed (" + ending_text(*status) + ")"};
    auto in = open_input(draft);
    return in ? read_to_end(*in, draft) : in.error();
}

// Editors end the last line. A value that had no line end there keeps having none.
std::string without_added_line_end(std::string edited, const std::string& original) {
    if (original.ends_with('\n') || !edited.ends_with('\n')) return edited;
    edited.pop_back();
    if (edited.ends_with('\r') && !original.ends_with('\r')) edited.pop_back();
    return edited;
}

Finish edit(const Globals& globals, const std::string& key) {
    if (key.empty()) return fail(exit_input, "KEY is empty");
    const Result<GetResult> read = connect(globals).get(key);
    if (!read) return fail(read.error());
    const KeyValue original = read->kvs.empty() ? KeyValue{} : read->kvs.front();
    const Result<std::filesystem::path> draft = write_draft(key, original.value);
    if (!draft) return fail(draft.error());
    const auto discard = [&](Finish finish) {
        std::error_code ignored;
        std::filesystem::remove_all(draft->parent_path(), ignored);
        return finish;
    };
    const std::string kept = "; your version is in " + draft->native();
    const Instant opened = monotonic_now();
    const Result<std::string> edited = run_editor(*draft);
    if (!edited)
        return fail(exit_error, edited.error().message + ", so nothing was written" +
                                    (access(draft->c_str(), F_OK) == 0 ? kept : ""));
    const std::string value = without_added_line_end(*edited, original.value);
    if (value == original.value && isatty(STDIN_FILENO) != 0 &&
        monotonic_now() - opened < std::chrono::seconds{1})
        write_warning(
            "the editor has returned at once; one with its own window must wait, as in EDITOR='code --wait'");
    if (value == original.value)
        return discard({exit_ok, globals.print.format == Format::simple ? "Not changed\n" : "", {}});
    if (value.empty())
        return discard(
            fail(exit_input,
                 "the file is empty, so nothing was written; for an empty value, use kvctl put KEY ''"));
    const Result<PutResult> put = connect(globals).put_if_revision(key, value, original.mod_revision,
                                                                   {.ignore_lease = !read->kvs.empty()});
    if (put) return discard({exit_ok, make_printer(globals.print)->put(*put), {}});
    if (put.error().code != Code::compare_failed) return fail({put.error().code, put.error().message + kept});
    return fail(
        exit_condition,
        go_quoted(key) + " was changed or deleted while you edited it, so nothing was written" + kept);
}

}  // namespace

void add_edit_command(CLI::App& app, Command& chosen) {
    add_command(app, chosen,
                {"edit", "Edits a value in $VISUAL or $EDITOR",
                 "The editor must wait until the file is closed, as 'code --wait' does. The key keeps its "
                 "lease or TTL. If the value had no final line end, the one that the "
                 "editor adds is dropped. "
                 "If the key was changed meanwhile, nothing is written, your version stays in a file, and "
                 "the exit status is 6.\n\n"
                 "Example: kvctl edit config/app.json"},
                add_edit_flags, edit);
}

}  // namespace kvbus::kvctl
