#include "kvctl/undo/revert.h"

#include <algorithm>
#include <set>
#include <utility>

#include "kvctl/call_for_each.h"
#include "kvctl/change_history.h"
#include "kvctl/range_pages.h"
#include "kvctl/text_forms.h"
#include "kvctl/undo/kubernetes_layout.h"

namespace kvbus::kvctl {
namespace {

// The replies of this many reads are in flight together.
constexpr std::size_t keys_per_round = 256;

using Records = std::vector<std::optional<KeyValue>>;

Result<Records> records_at(Client& client, const std::vector<std::string>& keys, Revision revision) {
    const auto ask = [&](const std::string& key, Client::OnGet done) {
        client.get_async(key, {.revision = revision, .with_ttl = true}, std::move(done));
    };
    Records records;
    for (Result<GetResult>& found : call_for_each<GetResult>(keys, ask)) {
        if (!found) return found.error();
        records.push_back(found->kvs.empty() ? std::nullopt : std::optional(std::move(found->kvs.front())));
    }
    return records;
}

// Each add_ function extends the plan's changes and conflicts.
struct Planner {
    Client& client;
    const Past& past;
    const RevertRequest& request;
    RevertPlan plan;

    Result<void> add_range(const KeyRange& range) {
        client::Pager present = pager_of(range, plan.base, true), wanted = pager_of(range, plan.target, true);
        std::uint64_t compared = 0;
        RevisionDiff diff(
            [&] {
                auto page = present.next(client);
                if (page && plan.guard) request.progress(compared += page->size(), plan.guard->keys);
                return page;
            },
            [&] { return wanted.next(past); }, RevisionDiff::By::value_and_expiry);
        for (;;) {
            Result<std::optional<Change>> change = diff.next();
            if (!change) return change.error();
            if (!*change) return {};
            plan.changes.push_back(std::move(**change));
        }
    }

    Result<void> add_undone_keys(const std::vector<std::string>& keys) {
        Result<Records> wanted = records_at(client, keys, plan.target);
        Result<Records> undone = wanted ? records_at(client, keys, request.last_undone) : wanted.error();
        Result<Records> present = undone ? records_at(client, keys, plan.base) : undone.error();
        if (!present) return present.error();
        for (std::size_t index = 0; index < keys.size(); ++index) {
            Change change{std::move((*present)[index]), std::move((*wanted)[index])};
            const std::optional<KeyValue>& mistake = (*undone)[index];
            if (is_same_state(change.after, mistake) || is_same_state(change.after, change.before)) continue;
            const bool is_conflict = !is_same_state(change.before, mistake);
            (is_conflict ? plan.omitted[Omission::conflict] : plan.changes).push_back(std::move(change));
        }
        return {};
    }

    Result<void> add_undone_revisions() {
        if (request.last_undone > plan.base)
            return Error{Code::future_revision, "revision " + std::to_string(request.last_undone.value) +
                                                    " does not exist yet; the latest is " +
                                                    std::to_string(plan.base.value)};
        std::set<std::string> keys;
        const HistoryRange undone{request.range, Revision{plan.target.value + 1}, request.last_undone,
                                  history_timeout, true};
        Result<void> done = read_history(client, undone, [&](std::vector<WatchEvent>& events) {
            for (WatchEvent& event : events)
                keys.insert(std::move(event.kv.key));
            return true;
        });
        for (const std::size_t total = keys.size(); done && !keys.empty();) {
            std::vector<std::string> round;
            while (round.size() < keys_per_round && !keys.empty())
                round.push_back(std::move(keys.extract(keys.begin()).value()));
            done = add_undone_keys(round);
            request.progress(total - keys.size(), total);
        }
        return done;
    }

    [[nodiscard]] Result<Revision> target_of(const KubernetesNamespace& space) const {
        const Result<Records> present = records_at(client, {space.key()}, plan.base);
        if (!present) return present.error();
        if (present->front() && is_terminating(present->front()->value) && !request.included.live)
            return Error{
                Code::compare_failed,
                "it is still terminating, so restored objects would be deleted again. Wait until it is "
                "gone, or stop the controller managers and run 'kvctl revert' with --include-live"};
        const Result<std::vector<WatchEvent>> versions = past.versions(space.key());
        if (!versions) return versions.error();
        const Revision until = request.target ? request.target : last_deletion(*versions);
        return last_intact(*versions, until ? until : plan.target);
    }

    Result<void> add_folders_of(const KubernetesNamespace& space) {
        client::Pager names(
            request.range.key,
            {.range_end = request.range.range_end, .keys_only = true, .revision = plan.target});
        std::set<std::string> folders;
        while (!names.is_done()) {
            const Result<std::vector<KeyValue>> page = names.next(past);
            if (!page) return page.error();
            for (const KeyValue& record : *page)
                if (auto folder = space.folder_of(record.key)) folders.insert(std::move(*folder));
        }
        for (const std::string& folder : folders)
            if (Result<void> added = add_range({folder, prefix_end(folder)}); !added) return added;
        return add_range({space.key(), {}});
    }

    // No object is deleted, and only one that is itself terminating is overwritten.
    Result<void> add_namespace() {
        const KubernetesNamespace space{request.range.key, request.kubernetes_namespace};
        const Result<Revision> target = target_of(space);
        if (!target)
            return Error{target.error().code, go_quoted(space.key()) + ": " + target.error().message};
        plan.target = *target;
        if (Result<void> added = add_folders_of(space); !added) return added;
        std::ranges::sort(plan.changes, {}, key_of);
        for (Change& change : std::exchange(plan.changes, {})) {
            if (!change.after) continue;
            change.after->ttl = {};  // Kubernetes sets no TTL, even if the history leaves that open.
            const bool is_conflict = change.before && !is_terminating(change.before->value);
            (is_conflict ? plan.omitted[Omission::conflict] : plan.changes).push_back(std::move(change));
        }
        return {};
    }

    Result<void> add_all(std::uint64_t keys_in_range) {
        if (!request.kubernetes_namespace.empty()) return add_namespace();
        if (request.last_undone) return add_undone_revisions();
        plan.guard = {request.range, keys_in_range};
        return add_range(request.range);
    }
};

}  // namespace

Result<RevertPlan> plan_revert(Client& client, const Past& past, const RevertRequest& request) {
    const Result<RangeSize> size = size_of(client, request.range, request.base);
    if (!size) return size.error();
    const Revision target = !request.target && past.backup ? past.backup->newest : request.target;
    Planner planner{client, past, request, {size->revision, target}};
    if (const Result<void> added = planner.add_all(size->keys); !added) return added.error();
    std::vector<LeaseId> leases;
    for (const Change& change : planner.plan.changes)
        if (change.after) leases.push_back(change.after->lease);
    const Result<LeaseTimes> live = granted_times(client, std::move(leases));
    if (!live) return live.error();
    spare_ephemeral_keys(planner.plan, *live, request.included);
    return std::move(planner.plan);
}

}  // namespace kvbus::kvctl
