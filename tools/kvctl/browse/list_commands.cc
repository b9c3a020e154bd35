// ls and tree.
#include <functional>

#include "kvctl/add_command.h"
#include "kvctl/browse/folders.h"
#include "kvctl/exit_status.h"
#include "kvctl/flags.h"
#include "kvctl/go_duration.h"
#include "kvctl/json_object.h"
#include "kvctl/output.h"
#include "kvctl/parse_text.h"
#include "kvctl/text/rows.h"
#include "kvctl/undo/times.h"

namespace kvbus::kvctl {
namespace {

constexpr std::uint64_t tree_depth_max = 200;

struct ListFlags {
    std::string prefix;
    std::string separator = "/";
    Revision revision;
    std::optional<Moment> at;
    bool is_long = false;
    bool has_prefix_flag = false;  // accepted because get and del have the flag
    std::uint64_t depth = 0;
    std::uint64_t limit = 20;
};

void add_folder_flags(CLI::App& app, ListFlags& flags) {
    add_optional(app, "PREFIX", flags.prefix, "A folder, or the beginning of names (default: the top)");
    add_switch(app, "--prefix", flags.has_prefix_flag, "Has no effect, since PREFIX always is one");
    add_optional(app, "--separator", flags.separator, "The path separator, one byte; if not given: /");
    add_parsed(app, "--rev", flags.revision, parse_revision,
               {"N", not_a_number, "As of this revision", false, "now"});
    add_at_flag(app, flags.at, "As of this time, instead of --rev: 10m (ago), 14:05, or a date and time");
}

void add_ls_flags(CLI::App& app, ListFlags& flags) {
    add_folder_flags(app, flags);
    add_switch(app, "-l,--long", flags.is_long,
               "A table with the number of keys, the last revision, and the lease or TTL");
}

void add_tree_flags(CLI::App& app, ListFlags& flags) {
    add_folder_flags(app, flags);
    add_parsed(app, "--depth", flags.depth, parse_decimal,
               {"N", not_a_number, "Show N levels; 0: all", false, "0"});
    add_parsed(app, "--limit", flags.limit, parse_decimal,
               {"N", not_a_number, "Show N entries of each folder; 0: all", false, "20"});
}

// All of its listings are of one revision.
class Folders {
  public:
    // A name that only a folder has stands for the contents of that folder.
    static Result<Folders> open(const Globals& globals, const ListFlags& flags) {
        if (flags.separator.size() != 1)
            return Error{Code::invalid_argument,
                         "--separator: " + go_quoted(flags.separator) + " is not one byte, such as / or :"};
        const Result<Revision> revision = revision_meant(globals, flags.revision, flags.at);
        if (!revision) return revision.error();
        Result<Scope> scope = scope_of(globals, connect(globals));
        if (!scope) return scope.error();
        if (scope->within(flags.prefix).empty())
            return Error{Code::permission_denied,
                         "this user may read no key that begins with " + go_quoted(flags.prefix)};
        Folders folders({globals, connect(globals)}, std::move(*scope),
                        {flags.prefix, flags.separator.front(), {}, 1, *revision});
        if (flags.prefix.empty() || flags.prefix.ends_with(flags.separator)) return folders;
        const Result<FolderPage> inside = folders.page(flags.prefix + flags.separator, {}, 1);
        if (!inside) return inside.error();
        if (!inside->entries.empty()) folders.query_.prefix += flags.separator;
        if (inside->entries.empty() && flags.prefix.ends_with('*'))
            write_warning("PREFIX is not a pattern, so its * matches only itself; leave the * out");
        return folders;
    }

    [[nodiscard]] const std::string& top() const { return query_.prefix; }

    // `is_last` is false for the last entry if the limit has left some out. Returns whether it has.
    using Visit = std::function<Result<void>(const FolderEntry&, bool is_last)>;
    Result<bool> for_each(const std::string& prefix, std::uint64_t limit, const Visit& visit) {
        constexpr std::uint64_t page_entries = 1000;
        for (std::string from; limit > 0;) {
            const Result<FolderPage> read = page(prefix, from, std::min(limit, page_entries));
            if (!read) return read.error();
            for (const FolderEntry& entry : read->entries)
                if (const Result<void> seen =
                        visit(entry, read->next.empty() && &entry == &read->entries.back());
                    !seen)
                    return seen.error();
            if (read->next.empty()) return false;
            from = read->next;
            limit -= read->entries.size();
        }
        return true;
    }

  private:
    Folders(HistorySource source, Scope scope, FolderQuery query)
        : source_(std::move(source)), scope_(std::move(scope)), query_(std::move(query)) {}

    Result<FolderPage> page(const std::string& prefix, const std::string& from, std::size_t limit) {
        Result<FolderPage> read =
            list_folder(source_, scope_, {prefix, query_.separator, from, limit, query_.revision});
        if (read) query_.revision = read->revision;
        return read;
    }

    HistorySource source_;
    Scope scope_;
    FolderQuery query_;
};

Result<void> write_line(const std::string& line) {
    return write_out(line + "\n") ? Result<void>{} : Error{Code::io, cannot_write};
}

// At a terminal, quotes distinguish names that would look the same. Scripts get the names without them.
std::string shown_name(const Globals& globals, std::string_view name) {
    if (globals.print.hex) return hex_bytes(name);
    const bool is_ambiguous = name.starts_with('"') || name.starts_with(' ') || name.ends_with(' ') ||
                              name.find("\\x") != std::string_view::npos;
    return is_ambiguous && terminal_columns() > 0 ? go_quoted(name) : printable(name);
}

std::string entry_json(const Globals& globals, const FolderEntry& entry) {
    JsonObject object;
    object.put_bytes(entry.is_folder ? "prefix" : "key", entry.name, globals.print.text);
    if (entry.is_folder) return object.add("keys", entry.keys).text();
    return object.add("mod_revision", entry.mod_revision.value)
        .add("lease", entry.lease.value)
        .add("ttl_ms", entry.ttl)
        .text();
}

Finish list(const Globals& globals, const ListFlags& flags) {
    Result<Folders> folders = Folders::open(globals, flags);
    if (!folders) return fail_on_argument(folders.error());
    const bool is_json = is_for_programs(globals.print.format);
    const bool is_table = !is_json && (flags.is_long || globals.print.format != Format::simple);
    Rows rows({{"NAME", ""}, {"KEYS", ""}, {"MODIFIED", ""}, {"LEASE", ""}, {"TTL", ""}});
    const auto listed = folders->for_each(folders->top(), UINT64_MAX, [&](const FolderEntry& entry, bool) {
        if (!is_table)
            return write_line(is_json ? entry_json(globals, entry) : shown_name(globals, entry.name));
        rows.add_row({Rows::text(shown_name(globals, entry.name)), Rows::number(entry.keys),
                      entry.is_folder ? Rows::text("") : Rows::number(entry.mod_revision.value),
                      Rows::text(entry.lease ? lease_text(entry.lease) : ""),
                      Rows::text(entry.ttl.count() > 0
                                     ? format_duration(std::chrono::ceil<std::chrono::seconds>(entry.ttl))
                                     : "")});
        return Result<void>{};
    });
    if (!listed) return fail(listed.error());
    return {exit_ok, is_table ? rows.printed(globals.print) : "", {}};
}

struct TreeWriter {
    const Globals& globals;
    const ListFlags& flags;
    Folders& folders;

    Result<void> write_folder(const std::string& prefix, const std::string& indent,
                              std::uint64_t depth) const {
        const std::size_t known = prefix.rfind(flags.separator.front()) + 1;
        const Result<bool> is_cut = folders.for_each(
            prefix, flags.limit == 0 ? UINT64_MAX : flags.limit, [&](const FolderEntry& entry, bool is_last) {
                const std::string_view name = std::string_view(entry.name).substr(known);
                const std::string count = entry.is_folder ? " (" + std::to_string(entry.keys) + ")" : "";
                Result<void> written =
                    write_line(indent + (is_last ? "└── " : "├── ") +
                               (name.empty() ? "(this key)" : shown_name(globals, name)) + count);
                if (!written || !entry.is_folder || depth == 1) return written;
                return write_folder(entry.name, indent + (is_last ? "    " : "│   "), depth - 1);
            });
        if (!is_cut) return is_cut.error();
        return *is_cut ? write_line(indent + "└── ... more; see --limit") : Result<void>{};
    }
};

Finish tree(const Globals& globals, const ListFlags& flags) {
    if (globals.print.demanded && globals.print.format != Format::simple)
        return fail(exit_arguments, "tree only draws text; for JSON use ls");
    Result<Folders> folders = Folders::open(globals, flags);
    if (!folders) return fail_on_argument(folders.error());
    Result<void> written =
        write_line(folders->top().empty() ? "(all keys)" : shown_name(globals, folders->top()));
    if (written)
        written = TreeWriter{globals, flags, *folders}.write_folder(
            folders->top(), "", flags.depth == 0 ? tree_depth_max : std::min(flags.depth, tree_depth_max));
    return written ? Finish{} : fail(written.error());
}

}  // namespace

void add_list_commands(CLI::App& app, Command& chosen) {
    add_command(app, chosen,
                {"ls", "Lists the keys and folders directly below a prefix",
                 "A folder is a prefix that ends with the separator. Only keys that the user may read are "
                 "listed. JSON has one "
                 "object a line. For sizes, see kvctl du.\n\n"
                 "Examples: kvctl ls\n"
                 "          kvctl ls -l planet/"},
                add_ls_flags, list);
    add_command(app, chosen,
                {"tree", "Draws the folders and keys below a prefix",
                 "Each folder shows its number of keys.\n\n"
                 "Examples: kvctl tree\n"
                 "          kvctl tree /registry/ --depth 2"},
                add_tree_flags, tree);
}

}  // namespace kvbus::kvctl
