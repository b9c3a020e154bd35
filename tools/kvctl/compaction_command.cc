#include "kvctl/add_command.h"
#include "kvctl/exit_status.h"
#include "kvctl/flags.h"
#include "kvctl/parse_text.h"

namespace kvbus::kvctl {
namespace {

struct CompactionFlags {
    Revision revision;
    bool physical = false;
};

void add_flags(CLI::App& app, CompactionFlags& flags) {
    add_parsed(app, "REV", flags.revision, parse_revision,
               {"REV", not_a_number, "The first revision that can still be read afterwards", true});
    add_switch(app, "--physical", flags.physical, "Accepted for compatibility: memory is always released");
}

Finish compact(const Globals& globals, const CompactionFlags& flags) {
    const Revision revision = flags.revision;
    if (!revision) return fail(exit_arguments, "REV: there is no revision 0; see kvctl get -w json");
    Client& client = connect(globals);
    const auto done = client.compact(revision);
    if (!done.ok()) return fail(done.error());
    return {exit_ok, make_printer(globals.print)->compacted(*done, revision), {}};
}

}  // namespace

void add_compaction_command(CLI::App& app, Command& chosen) {
    add_command(app, chosen,
                {"compaction", "Compacts the MVCC history before a revision",
                 "REV stays readable; older revisions do not.\n\n"
                 "Example: kvctl compaction 1000",
                 "compact"},
                add_flags, compact);
}

}  // namespace kvbus::kvctl
