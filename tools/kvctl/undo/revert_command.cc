// revert: shows the difference from an earlier state, asks, and writes that state as a new revision.
#include <algorithm>
#include <array>
#include <cstdio>

#include <unistd.h>

#include "base/clock.h"
#include "kvctl/add_command.h"
#include "kvctl/browse/prefix_hint.h"
#include "kvctl/exit_status.h"
#include "kvctl/flags.h"
#include "kvctl/interruption.h"
#include "kvctl/kubernetes/layout.h"
#include "kvctl/output.h"
#include "kvctl/parse_text.h"
#include "kvctl/progress.h"
#include "kvctl/text/rows.h"
#include "kvctl/undo/apply.h"
#include "kvctl/undo/outcome.h"
#include "kvctl/undo/preview.h"
#include "kvctl/undo/revert.h"
#include "kvctl/undo/times.h"

namespace kvbus::kvctl {
namespace {

struct RevertFlags {
    KeyArguments keys;
    Revision revision;
    std::optional<Moment> at;
    std::optional<RevisionPair> only;
    std::optional<std::string> key, backup, kubernetes_namespace, definition, object;
    std::vector<Revision> actions;
    Inclusions included;
    offsite::SourceFlags copy;
    bool is_confirmed = false, is_dry_run = false, is_in_parts = false, skips_conflicts = false;
    bool has_all_changes = false, shows_secrets = false;

    [[nodiscard]] bool names_action() const {
        return kubernetes_namespace || definition || object || !actions.empty();
    }
};

void add_revert_flags(CLI::App& app, RevertFlags& flags) {
    add_optional(app, "KEY", flags.key,
                 "The key; for Kubernetes' flags the API server's prefix, if that is not /registry/");
    add_switch(app, "--prefix", flags.keys.prefix, "All keys that begin with KEY; all keys if that is \"\"");
    add_parsed(app, "--rev", flags.revision, parse_revision,
               {"N", not_a_number, "Go back to the state at this revision"});
    add_at_flag(app, flags.at,
                "Go back to this time, instead of --rev: 10m (ago), 14:05, or a date and time");
    add_optional(app, "--from", flags.backup, "Take the old values from this backup file, or off-site copy");
    offsite::add_identity_flag(app, flags.copy);
    add_parsed(app, "--only", flags.only, parse_revision_pair,
               {"N[..M]", "is no revision such as 42, or range such as 42..45",
                "Undo only these revisions, and keep later changes"});
    add_parsed(app, "--action", flags.actions, parse_action_ids,
               {"N[,M...]", "is no revision such as 4711, or list such as 4711,4720",
                "Undo these actions in Kubernetes, which 'kvctl changes' lists"});
    add_optional(app, "--namespace", flags.kubernetes_namespace,
                 "Restore this deleted or terminating Kubernetes namespace");
    add_switch(app, "--all-changes", flags.has_all_changes,
               "With --namespace: undo all changes in it since --at, --rev or --from");
    add_optional(app, "--crd", flags.definition,
                 "Restore this deleted CustomResourceDefinition with its resources");
    add_optional(
        app, "--object", flags.object,
        "Restore this deleted object with its dependents, such as deployments/shop/web or svc/shop/web");
    add_switch(app, "-y,--yes", flags.is_confirmed, "Do not ask");
    add_switch(app, "--dry-run", flags.is_dry_run, "List all changes, and write nothing");
    add_switch(app, "--in-parts", flags.is_in_parts,
               "Allow several transactions, for more than one can take");
    add_switch(app, "--skip-conflicts", flags.skips_conflicts,
               "Go on without the keys that were changed later, or that would harm other namespaces");
    add_switch(app, "--include-live", flags.included.live,
               "Also revert keys of live leases and TTLs, and Kubernetes' Leases and Events; this can give a "
               "lock to two holders");
    add_switch(app, "--raw", flags.included.raw,
               "Give Kubernetes objects their old bytes, with their old status and generation");
    add_switch(app, "--trust-keys", flags.included.retired_keys,
               "Also restore objects that no present object proves the API server can decrypt");
    add_switch(app, "--show-secrets", flags.shows_secrets, "List the data of Kubernetes Secrets too");
    add_switch(app, "--without-leases", flags.included.expired,
               "Also restore keys whose lease or TTL has ended; they will not expire");
}

std::optional<std::string> misuse_of_action(const RevertFlags& flags) {
    int actions = 0;
    for (const auto& name : {flags.kubernetes_namespace, flags.definition, flags.object}) {
        if (name && name->empty()) return "--namespace, --crd and --object need a name that is not empty";
        actions += name ? 1 : 0;
    }
    if (actions > 1)
        return "choose one of --namespace, --crd and --object. An object in a namespace is --object "
               "KIND/NAMESPACE/NAME";
    const bool names_past = flags.revision || flags.at || flags.backup;
    if (!flags.actions.empty() && (actions > 0 || names_past))
        return "--action cannot be used with --rev, --at, --from, --namespace, --crd or --object";
    if (flags.has_all_changes && (!flags.kubernetes_namespace || !names_past))
        return "--all-changes needs --namespace, and the state to go back to, with --at, --rev or --from";
    if (flags.names_action() && (!flags.keys.prefix || !flags.keys.key.ends_with('/')))
        return "--action, --namespace, --crd and --object need no KEY, or kube-apiserver's prefix with a "
               "final slash, "
               "as in "
               "--prefix /registry/";
    return std::nullopt;
}

std::optional<std::string> misuse_of(const RevertFlags& flags) {
    const bool names_state = flags.revision || flags.at || flags.backup || flags.names_action();
    if (!names_state && !flags.only)
        return "say which state to go back to, with --rev (1 or more), --at or --from, or what to undo, with "
               "--only";
    if (names_state && flags.only)
        return "--only cannot be used with --rev, --at, --from, --action, --namespace, --crd or --object";
    if (flags.at && flags.backup && !offsite::is_copy(*flags.backup))
        return "a backup has no times; use --rev with --from, or --from alone";
    if (flags.only && flags.only->before == Revision{1}) return "--only: the first change has revision 2";
    if (flags.only && flags.only->after && flags.only->after < flags.only->before)
        return "--only: the second revision is before the first";
    return misuse_of_action(flags);
}

std::string deleted_object_of(const RevertFlags& flags) {
    const std::string& root = flags.keys.key;
    if (flags.object) return flags.object->starts_with(root) ? *flags.object : root + *flags.object;
    if (flags.definition) return kubernetes::key_at(root, {kubernetes::definitions, "", *flags.definition});
    if (!flags.kubernetes_namespace || flags.has_all_changes) return {};
    return kubernetes::key_at(root, {kubernetes::namespaces, "", *flags.kubernetes_namespace});
}

Result<std::unique_ptr<Past>> open_past(HistorySource& source, const RevertFlags& flags) {
    if (!flags.backup) return past_of_cluster(source);
    Result<std::unique_ptr<Past>> past =
        offsite::is_copy(*flags.backup)
            ? past_of_copy(*flags.backup, {flags.copy.identity_file, {flags.at, flags.revision}})
            : past_of_backup(*flags.backup);
    if (!past) return Error{Code::invalid_argument, "--from: " + past.error().message};
    const Past::Backup& backup = *(*past)->backup();
    if (const auto list = source.client().members();
        list && !backup.is_converted && list->header.cluster != backup.cluster)
        write_warning(*flags.backup +
                      " is a backup of another cluster, or of this one before it was restored");
    if (flags.revision && (flags.revision < backup.oldest || flags.revision > backup.newest))
        return Error{Code::invalid_argument, "--rev: the backup has revisions " +
                                                 std::to_string(backup.oldest.value) + " to " +
                                                 std::to_string(backup.newest.value)};
    return past;
}

Result<RevertPlan> make_plan(HistorySource& source, const RevertFlags& flags, Past& past, Revision revision) {
    Progress progress("", 0);
    const auto report = [&](std::uint64_t count, std::uint64_t total) {
        progress.at("keys compared", count, total);
    };
    source.progress = [&](std::uint64_t count, std::uint64_t total) {
        progress.at("revisions read from disk", count, total);
    };
    Result<RevertPlan> plan =
        plan_revert(source, past,
                    {.range = *key_range(flags.keys),
                     .target = flags.only ? Revision{flags.only->before.value - 1} : revision,
                     .last_undone = flags.only ? std::max(flags.only->before, flags.only->after) : Revision{},
                     .deleted_object = deleted_object_of(flags),
                     .changed_namespace = flags.has_all_changes ? *flags.kubernetes_namespace : "",
                     .actions = flags.actions,
                     .included = flags.included,
                     .progress = report});
    source.progress = [](auto...) {};
    if (plan || plan.error().code != Code::compacted || flags.backup) return plan;
    return Error{Code::compacted, plan.error().message +
                                      ". Take the old values from a backup, with --from FILE" +
                                      (flags.only ? " instead of --only" : "")};
}

// `at` is the time by which the user has named that revision.
std::string target_text(const Globals& globals, const Past& past, Revision target, std::optional<Moment> at) {
    const std::string revision = "revision " + std::to_string(target.value);
    if (const Past::Backup* backup = past.backup())
        return revision +
               (backup->is_converted ? " in a snapshot of etcd, taken no later than "
                                     : " in the backup of ") +
               moment_text(backup->taken, time_of_day());
    if (at) return revision + ", the state at " + moment_text(*at, time_of_day());
    const std::optional<Moment> written = TimeLookup(globals, connect(globals)).time_of(target);
    return revision +
           (written ? ", written at " + moment_text(*written, time_of_day()) : ", whose time is unknown");
}

// Only a pipe gets whole values, and not those of Kubernetes' actions, which are mostly protobuf.
PreviewDetail detail_of(const RevertFlags& flags) {
    if (!flags.is_dry_run) return PreviewDetail::first_keys;
    return flags.names_action() || isatty(STDOUT_FILENO) != 0 ? PreviewDetail::all_keys
                                                              : PreviewDetail::whole_values;
}

bool confirms(const std::string& question) {
    std::fputs((question + " [y/N] ").c_str(), stderr);
    std::array<char, 256> line{};
    const ssize_t size = read(STDIN_FILENO, line.data(), line.size());
    const std::string_view answer(line.data(), std::max<ssize_t>(size, 0));
    return answer == "y\n" || answer == "Y\n" || answer == "yes\n";
}

// The last line is the one that people read, so it says what is still not as it was.
Finish closing_lines(const Globals& globals, const RevertFlags& flags, const RevertPlan& plan,
                     const std::string& result) {
    const std::string out = is_for_programs(globals.print.format) ? "" : result + "\n";
    const std::string left = plan.root.empty() ? "" : what_is_left(plan);
    if (left.empty()) return {exit_ok, out, {}};
    if (!write_out(out))
        return fail(exit_error, std::string("the command was carried out, but ") + cannot_write);
    std::fputs((left + "\n").c_str(), stderr);
    // The older flags have always ended with 0 here.
    const bool is_incomplete = !flags.actions.empty() && !flags.skips_conflicts &&
                               (plan.leaves_out_objects() || !plan.caveats.empty());
    return {is_incomplete ? exit_condition : exit_ok, "", {}};
}

Finish write_plan(const Globals& globals, const RevertFlags& flags, const RevertPlan& plan,
                  const std::string& again) {
    const Interruption interruption;
    Progress progress("keys reverted", plan.size());
    std::size_t done = 0;
    const Result<Revision> revision = apply_revert(connect(globals), plan, [&](std::size_t written) {
        progress.at(done = written);
        return interruption.signal() == 0;
    });
    const std::string total = std::to_string(plan.size());
    if (revision)
        return closing_lines(
            globals, flags, plan,
            "Reverted " + keys_text(plan.size()) + " at revision " + std::to_string(revision->value));
    const bool may_have_written = done > 0 || revision.error().code == Code::outcome_unknown;
    return fail({revision.error().code, revision.error().message +
                                            (may_have_written ? "; at least " + std::to_string(done) +
                                                                    " of " + total + " keys are reverted"
                                                              : "; nothing was written") +
                                            ". Run the command again" + again + " to see what is left"});
}

Finish confirm_and_write(const Globals& globals, const RevertFlags& flags, const RevertPlan& plan) {
    const bool needs_parts = !fits_one_transaction(plan) && !flags.is_in_parts;
    if (flags.is_dry_run && needs_parts) write_warning("so many changes need --in-parts");
    if (flags.is_dry_run) return {};

    const std::string count = std::to_string(plan.size()), number = std::to_string(plan.target.value);
    if (needs_parts)
        return fail(exit_input,
                    "these " + count +
                        " changes are too much for one transaction; nothing was written. With --in-parts, "
                        "others see the keys partly reverted until the command has ended");
    if (!flags.is_confirmed && isatty(STDIN_FILENO) == 0)
        return fail(exit_arguments,
                    "there is no terminal to ask at; nothing was written. Confirm with --yes");
    if (!flags.is_confirmed) {
        const Result<MemberList> reached = connect(globals).members();
        if (!reached) return fail(reached.error());
        if (!confirms("Revert " + keys_text(plan.size()) + " in " +
                      cluster_name(globals, reached->header.cluster) + " to " +
                      (flags.backup ? "the backup" : "revision " + number) + "?"))
            return fail(exit_error, "not confirmed; nothing was written");
    }
    return write_plan(globals, flags, plan, flags.at ? ", with --rev " + number + " instead of --at," : "");
}

Finish revert(const Globals& globals, const RevertFlags& given) {
    if (!given.key && !given.names_action())
        return fail(exit_arguments,
                    "KEY is required, or --action, --namespace, --crd or --object; see kvctl revert --help");
    RevertFlags flags = given;
    flags.keys.key = given.key.value_or(std::string(kubernetes::usual_root));
    flags.keys.prefix = given.keys.prefix || !given.key;
    if (flags.keys.names_nothing())
        return fail(exit_input, "KEY is empty; with --prefix that means all keys");
    if (const auto misuse = misuse_of(flags)) return fail(exit_arguments, *misuse);
    const Result<Revision> revision =
        flags.backup ? flags.revision
                     : revision_meant(globals, flags.revision, flags.at);  // A copy has its own times.
    if (!revision) return fail(revision.error());
    HistorySource source(globals, connect(globals));
    const Result<std::unique_ptr<Past>> past = open_past(source, flags);
    if (!past) return fail(past.error());
    const Result<RevertPlan> plan = make_plan(source, flags, **past, *revision);
    if (!plan) return fail(plan.error());
    if (!show_plan(globals.print, *plan, detail_of(flags),
                   flags.shows_secrets ? values::Secrets::shown : values::Secrets::hidden))
        return fail(exit_error, cannot_write);
    const std::string target =
        target_text(globals, **past, plan->target, plan->target == *revision ? flags.at : std::nullopt);
    std::fputs(("The old values are those of " + target + ".\n").c_str(), stderr);

    if (plan->is_blocked() && !flags.skips_conflicts)
        return fail(exit_condition,
                    std::string(plan->omitted.contains(Omission::conflict)
                                    ? "some keys have later changes"
                                    : "some objects would harm other namespaces") +
                        "; nothing was written. --skip-conflicts keeps those, and reverts the others");
    if (plan->size() > 0) return confirm_and_write(globals, flags, *plan);
    if (flags.names_action() && plan->leaves_out_objects() && !flags.skips_conflicts)
        return fail(exit_condition, "the objects are left out; nothing was written");
    if (!flags.keys.prefix && !plan->omitted.empty())
        return fail(exit_condition, "the key is left out; nothing was written");
    if (!flags.keys.prefix) warn_if_folder(connect(globals), flags.keys.key);
    return closing_lines(globals, flags, *plan, "Nothing to revert");
}

}  // namespace

void add_revert_command(CLI::App& app, Command& chosen) {
    add_command(app, chosen,
                {"revert", "Undoes changes of a key or a prefix, by writing an earlier state again",
                 "It shows the changes and the time of the old values, asks, and writes them as one new "
                 "revision. If one of the keys was written meanwhile, it writes nothing, and the exit "
                 "status is 6. Going back to a state deletes the keys that were created later. Held locks, "
                 "other keys of live leases, and keys that have expired or were unlocked are left out. "
                 "Each Kubernetes object gets a revision of its own, keeps its status, and has its "
                 "generation raised.\n\n"
                 "Examples: kvctl revert planet/mars --rev 7\n"
                 "          kvctl revert --prefix planet/ --at 10m\n"
                 "          kvctl revert --prefix planet/ --only 42\n"
                 "          kvctl revert --action 4711\n"
                 "          kvctl revert --namespace shop\n"
                 "          kvctl revert --namespace shop --all-changes --at 14:05\n"
                 "          kvctl revert --object deployments/shop/web\n"
                 "          kvctl revert --prefix planet/ --from yesterday.kvb --yes"},
                add_revert_flags, revert);
}

}  // namespace kvbus::kvctl
