#include <iostream>

#include <unistd.h>

#include "kvctl/add_command.h"
#include "kvctl/exit_status.h"
#include "kvctl/flags.h"
#include "kvctl/output.h"
#include "kvctl/txn_text.h"

namespace kvbus::kvctl {
namespace {

struct TxnFlags {
    bool interactive = false;
};

void add_flags(CLI::App& app, TxnFlags& flags) {
    add_switch(app, "-i,--interactive", flags.interactive, "Prompt for each section");
}

// Not where somebody waits for the answer before going on, nor where the next command follows.
bool is_all_of_stdin(const Globals& globals, const TxnFlags& flags) {
    return !flags.interactive && !globals.session->in_repl() && isatty(STDIN_FILENO) == 0;
}

Finish txn(const Globals& globals, const TxnFlags& flags) {
    bool written = true;
    LineReader own_lines(std::cin);
    LineReader& lines = globals.session->lines_or(own_lines);
    const auto asked = read_txn(lines, [&](std::string_view prompt) {
        if (flags.interactive) written = write_out(std::string(prompt) + "\n") && written;
    });
    if (!written) return fail(exit_error, cannot_write);
    if (!asked.ok()) return fail(asked.error());
    if (is_all_of_stdin(globals, flags)) {
        if (const auto end = read_end_of_txn(lines); !end.ok()) return fail(end.error());
    }
    Client& client = connect(globals);
    const auto result = client.txn(*asked);
    if (!result.ok()) return fail(result.error());
    return {exit_ok, make_printer(globals.print)->txn(*asked, *result), {}};
}

}  // namespace

void add_txn_command(CLI::App& app, Command& chosen) {
    add_command(app, chosen,
                {"txn", "Runs a transaction that is read from stdin",
                 "The input is three sections, each ended by an empty line: comparisons, the requests to run "
                 "if all comparisons hold (SUCCESS), and the requests to run otherwise (FAILURE). Without "
                 "-i, further input is an error.\n\n"
                 "A comparison: create, mod, version, value or lease of a key; = != < or >; an operand. A "
                 "request: put, get, del, incr or append with its arguments and flags. A word with spaces\n"
                 "goes in quotes: \"…\", where \\n, \\\", \\x00 and so on stand for other bytes, or '…'.\n\n"
                 "Example: printf 'mod(\"name\") = \"0\"\\n\\nput name me\\n\\nget name\\n\\n' | kvctl txn"},
                add_flags, txn);
}

}  // namespace kvbus::kvctl
