#include <algorithm>

#include "kvctl/add_command.h"
#include "kvctl/exit_status.h"
#include "kvctl/export_lines.h"
#include "kvctl/flags.h"
#include "kvctl/output.h"
#include "kvctl/parse_text.h"
#include "kvctl/progress.h"
#include "kvctl/range_pages.h"

namespace kvbus::kvctl {
namespace {

struct ExportFlags {
    std::string prefix;
    Revision revision{};
    std::uint64_t limit = page_keys;
};

void add_flags(CLI::App& app, ExportFlags& flags) {
    add_required(app, "PREFIX", flags.prefix, "The key prefix; \"\": all keys");
    add_parsed(app, "--rev", flags.revision, parse_revision,
               {"REV", not_a_number, "As of this revision; 0: now"});
    add_parsed(app, "--limit", flags.limit, parse_decimal,
               {"N", not_a_number, "Read at most N keys at a time; if not given: 1000"});
}

Finish export_keys(const Globals& globals, const ExportFlags& flags) {
    if (globals.print.hex) write_warning("--hex has no effect: export writes base64 or text");
    const Format format = globals.print.format;
    if (globals.print.demanded && format != Format::simple && !is_json(format))
        return fail(exit_arguments, "export writes JSON lines; leave out -w");
    if (flags.limit == 0) return fail(exit_arguments, "--limit: it takes 1 or more");
    const KeyRange range = *key_range({.key = flags.prefix, .prefix = true});
    Client& client = connect(globals);
    const auto size = size_of(client, range, flags.revision);
    if (!size.ok()) return fail(size.error());

    Progress progress("keys exported", size->keys);
    client::Pager pages = pager_of(range, size->revision, true, flags.limit);
    std::ptrdiff_t gone = 0;
    std::uint64_t unleased = 0;
    for (std::uint64_t keys = 0;; progress.at(keys)) {
        auto page = pages.next(client);
        if (!page.ok()) return fail(page.error());
        if (page->empty()) break;
        const auto lines = export_lines(client, *page, globals.print.text, unleased);
        if (!lines.ok()) return fail(lines.error());
        if (!write_out(*lines)) return fail(exit_error, cannot_write);
        keys += page->size();
        gone += std::ranges::count_if(*page, [](const KeyValue& entry) { return entry.ttl.count() < 0; });
    }
    if (!pages.options().with_ttl)
        write_warning(
            "the member is too old to tell the times of put --ttl, so the lines lack them; upgrade it, "
            "or use snapshot save");
    if (unleased > 0)
        write_warning("keys whose lease has ended: " + std::to_string(unleased) +
                      "; they end soon after an import, unless it has --no-ttl");
    if (gone > 0)
        write_warning("keys that are gone or were put again since revision " +
                      std::to_string(size->revision.value) + ": " + std::to_string(gone) +
                      "; if they had a time to live, their lines lack it");
    return {};
}

}  // namespace

void add_export_command(CLI::App& app, Command& chosen) {
    add_command(app, chosen,
                {"export", "Writes keys as JSON lines, for kvctl import",
                 "The export is a consistent view of one revision. Each line includes the key's remaining "
                 "TTL, or its lease and the granted TTL.\n\n"
                 "Examples: kvctl export \"\" > all.jsonl\n"
                 "          kvctl export planet/ --text"},
                add_flags, export_keys);
}

}  // namespace kvbus::kvctl
