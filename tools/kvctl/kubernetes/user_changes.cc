#include "kvctl/kubernetes/user_changes.h"

#include <algorithm>
#include <map>

#include "base/clock.h"
#include "kvctl/change_history.h"
#include "kvctl/history/old_state.h"
#include "kvctl/kubernetes/layout.h"
#include "kvctl/kubernetes/merge.h"

namespace kvbus::kvctl::kubernetes {
namespace {

constexpr std::uint64_t first_window_revisions = 1000;
constexpr Duration page_time = std::chrono::seconds{1}, window_time = page_time / 4;

// Most writes of a cluster are those of controllers to these resources. A member does not even send them.
constexpr std::string_view busy_resources[] = {"leases",
                                               "events",
                                               "masterleases",
                                               "peerserverleases",
                                               "ranges",
                                               "ipaddresses",
                                               "pods",
                                               "minions",
                                               "csinodes",
                                               "replicasets",
                                               "endpointslices",
                                               "services/endpoints",
                                               "controllerrevisions"};

constexpr std::string_view nodes =
    "minions";  // Their deletions are read apart from their many other changes.

std::optional<UserChange> user_change_in(const WatchEvent& event, const UserChangesQuery& query) {
    const std::optional<ObjectPath> path = path_of(query.root, event.kv.key);
    if (!path || !event.previous || is_bookkeeping(path->resource) ||
        (std::ranges::count(busy_resources, path->resource) > 0 && (path->resource != nodes || event.is_put)))
        return std::nullopt;
    UserChange change{event.kv.mod_revision,
                      !event.is_put,
                      event.kv.key,
                      std::string(path->resource),
                      std::string(path->resource == namespaces ? path->name : path->space),
                      std::string(path->name)};
    if (!query.space.empty() && change.space != query.space) return std::nullopt;
    const std::optional<Object> before = parse_object(event.previous->value),
                                after = parse_object(event.kv.value);
    if (!before) return is_stored_object(event.previous->value) ? std::optional(change) : std::nullopt;
    if (before->is_terminating() || before->has_controller()) return std::nullopt;
    change.kind = before->kind;
    if (!after) return change;
    change.is_deletion = after->is_terminating();
    if (!change.is_deletion && declare_the_same(*before, *after)) return std::nullopt;
    if (!change.is_deletion) change.manager = manager_of_change(*before, *after);
    return change;
}

class ChangeReader {
  public:
    ChangeReader(HistorySource& source, const UserChangesQuery& query) : source_(source), query_(query) {}

    Result<UserChangesPage> read() && {
        const Revision since = std::max(query_.since, Revision{1});
        const Instant deadline = monotonic_now() + page_time;
        Revision last = query_.last;
        for (std::uint64_t window = first_window_revisions; last > since && !page_.gap &&
                                                            page_.changes.size() < query_.count &&
                                                            monotonic_now() < deadline;) {
            const Instant began = monotonic_now();
            const Revision first{last.value - std::min(window, last.value - since.value) + 1};
            if (const Result<void> added = add_window(first, last); !added) return added.error();
            last.value = first.value - 1;
            if (monotonic_now() - began < window_time) window *= 2;
        }
        if (page_.gap) {
            if (const Result<void> found = find_start_of_gap(); !found) return found.error();
            last.value = page_.gap->first.value - 1;
        }
        if (last > since) page_.next = last;
        return std::move(page_);
    }

  private:
    // The disks filter by key, so they are asked first. What they lack may still be in memory.
    Result<void> add_window(Revision first, Revision last) {
        std::vector<UserChange> found;
        const auto take = [&](std::vector<WatchEvent>& events) {
            for (const WatchEvent& event : events)
                if (auto change = user_change_in(event, query_)) found.push_back(std::move(*change));
            return true;
        };
        const KeyRange keys{query_.root, prefix_end(query_.root)};
        const auto on_gap = [&](HistoryGap gap) -> Result<bool> {
            const Result<Revision> compacted = compacted_revision();
            if (!compacted) return compacted.error();
            const HistoryRange held{.keys = keys,
                                    .first = std::max(gap.first, Revision{compacted->value + 1}),
                                    .last = gap.last,
                                    .patience = history_timeout,
                                    .with_previous = true};
            if (gap.first <= *compacted) {
                found.clear();  // The next page reads what is before the gap.
                gap.last = std::min(gap.last, *compacted);
                page_.gap = std::move(gap);
            }
            const Result<void> read = read_history(source_, held, take);
            return read ? Result<bool>(true) : read.error();
        };
        const Result<bool> read = source_.read_disks(request_for(keys, first, last), take, on_gap);
        if (!read) return read.error();
        const std::string folder = key_at(query_.root, {nodes, "", ""});
        const Result<bool> nodes_read = source_.read_disks(
            {.key = folder,
             .range_end = prefix_end(folder),
             .from = page_.gap ? Revision{page_.gap->last.value + 1} : first,
             .last = query_.space.empty() ? last : Revision{},
             .prev_kv = true,
             .no_put = true},
            take, [](const HistoryGap& /*read from memory above*/) { return Result<bool>(true); });
        if (!nodes_read) return nodes_read.error();
        std::ranges::stable_sort(found, {}, &UserChange::revision);
        for (auto change = found.rbegin(); change != found.rend(); ++change) {
            const Result<bool> is_caused = change->is_deletion ? is_caused_by_container(*change) : false;
            if (!is_caused) return is_caused.error();
            if (!*is_caused) page_.changes.push_back(std::move(*change));
        }
        return {};
    }

    [[nodiscard]] wire::DiskHistoryRequest request_for(const KeyRange& keys, Revision first,
                                                       Revision last) const {
        wire::DiskHistoryRequest request{.key = keys.key,
                                         .range_end = keys.range_end,
                                         .from = first,
                                         .last = last,
                                         .prev_kv = true,
                                         .key_part = query_.space};
        for (const std::string_view resource : busy_resources)
            request.skipped_prefixes.push_back(key_at(query_.root, {resource, "", ""}));
        return request;
    }

    Result<Revision> compacted_revision() {
        const Result<GetResult> first =
            source_.client().get(query_.root, {.count_only = true, .revision = Revision{1}});
        if (first) return Revision{};
        return first.error().code == Code::compacted
                   ? Result<Revision>(Revision{first.error().first_revision})
                   : first.error();
    }

    // A window shows only a part of a gap. No object has the root as its key, so this transfers no change.
    Result<void> find_start_of_gap() {
        const Result<bool> read = source_.read_disks(
            {.key = query_.root, .last = page_.gap->last, .keys_only = true},
            [](std::vector<WatchEvent>&) { return true; },
            [&](const HistoryGap& gap) -> Result<bool> {
                if (gap.last == page_.gap->last) page_.gap->first = gap.first;
                return true;
            });
        if (!read) return read.error();
        return {};
    }

    Result<bool> is_caused_by_container(const UserChange& deletion) {
        const ObjectPath path = *path_of(query_.root, deletion.key);
        const std::string definition = definition_of(path.resource);
        for (const ObjectPath& container :
             {ObjectPath{namespaces, "", path.space}, ObjectPath{definitions, "", definition}}) {
            if (container.name.empty()) continue;
            const Result<bool> terminates =
                was_terminating(key_at(query_.root, container), deletion.revision);
            if (!terminates || *terminates) return terminates;
        }
        return false;
    }

    // The revisions fall from call to call, so a record stays valid down to its own revision.
    Result<bool> was_terminating(const std::string& key, Revision at) {
        if (const auto known = containers_.find(key); known != containers_.end() && known->second.since <= at)
            return known->second.is_terminating;
        const Result<GetResult> read = get_at(source_, key, {.revision = at});
        if (!read && read.error().code != Code::compacted) return read.error();
        Container& container = containers_[key] = {};
        if (read && !read->kvs.empty())
            container = {read->kvs.front().mod_revision, is_terminating(read->kvs.front().value)};
        return container.is_terminating;
    }

    struct Container {
        Revision since{};
        bool is_terminating = false;
    };

    HistorySource& source_;
    const UserChangesQuery& query_;
    UserChangesPage page_;
    std::map<std::string, Container> containers_;
};

}  // namespace

Result<UserChangesPage> read_user_changes(HistorySource& source, const UserChangesQuery& query) {
    return ChangeReader(source, query).read();
}

}  // namespace kvbus::kvctl::kubernetes
