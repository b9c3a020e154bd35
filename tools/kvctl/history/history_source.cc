#include "kvctl/history/history_source.h"

#include <algorithm>
#include <thread>

#include "base/clock.h"
#include "base/text.h"
#include "client/extensions.h"
#include "kvctl/each_endpoint.h"
#include "kvctl/text_forms.h"

namespace kvbus::kvctl {
namespace {

constexpr Duration pause_for_recorder = std::chrono::milliseconds{20};

bool is_callers_fault(Code code) {
    return code == Code::permission_denied || code == Code::unauthenticated || code == Code::invalid_argument;
}

// The subject and the verb of a sentence about these revisions.
std::string revisions_are(Revision first, Revision last) {
    // Revision 2 has the first change.
    if (first.value <= 2) return "revisions up to " + std::to_string(last.value) + " are";
    if (first == last) return "revision " + std::to_string(last.value) + " is";
    return "revisions " + std::to_string(first.value) + " to " + std::to_string(last.value) + " are";
}

}  // namespace

std::string HistoryGap::text() const {
    const std::string revisions = revisions_are(first, last);
    if (is_withheld)
        return revisions + " compacted, and older than this user's permission; root can read them";
    return revisions + " compacted, and in no member's history on disk" +
           (silent_members.empty() ? "" : " that could be read (" + silent_members + ")");
}

Error HistoryGap::error() const {
    const std::string ways =
        ". A revert can still go back to revision " + std::to_string(last.value) +
        " or later, undo one revision with --only, restore a single key that has changed "
        "before the gap, or read a backup with --from";
    Error error{Code::compacted, text() + (is_withheld ? "" : ways)};
    error.first_revision = last.value;
    return error;
}

Result<bool> HistorySource::read_disks(wire::DiskHistoryRequest request, const VisitChanges& visit,
                                       const OnGap& on_gap) {
    if (const Result<void> found = find_members(); !found) return found.error();
    request.from = std::max(request.from, Revision{2});  // Revision 1 is the empty state.
    for (const Revision first = request.from; request.from <= request.last;) {
        progress(request.from.value - first.value, request.last.value - first.value + 1);
        auto answer = ask_any(request);
        if (!answer) return answer.error();
        if (const auto* gap = std::get_if<HistoryGap>(&*answer)) {
            if (Result<bool> goes_on = on_gap ? on_gap(*gap) : gap->error(); !goes_on || !*goes_on)
                return goes_on;
            request.from = Revision{gap->last.value + 1};
            request.offset = 0;
            continue;
        }
        auto& reply = std::get<wire::DiskHistoryReply>(*answer);
        unrecorded_prefixes_.insert(reply.unrecorded_prefixes.begin(), reply.unrecorded_prefixes.end());
        erased_.insert(reply.erased.begin(), reply.erased.end());
        if (!reply.events.empty() && !visit(reply.events)) return false;
        request.from = reply.next;
        request.offset = reply.next_offset;
    }
    return true;
}

// A member that lags, or whose disk does, answers without progress.
Result<std::variant<wire::DiskHistoryReply, HistoryGap>> HistorySource::ask_any(
    const wire::DiskHistoryRequest& request) {
    for (const Instant deadline = monotonic_now() + globals_.timeout;;
         std::this_thread::sleep_for(pause_for_recorder)) {
        HistoryGap gap{request.from, request.last};
        std::string late_member;
        for (auto endpoint = endpoints_.begin(); endpoint != endpoints_.end();) {
            Result<wire::DiskHistoryReply> reply = client::disk_history(client_, *endpoint, request);
            if (reply && reply->header.cluster != cluster_) reply = another_cluster();
            const Code code = reply ? Code::ok : reply.error().code;
            if (is_callers_fault(code)) return reply.error();
            if (!reply && code != Code::overloaded) {
                if (code != Code::unsupported)
                    silent_members_.push_back(about(*endpoint, reply.error().message));
                endpoint = endpoints_.erase(endpoint);
                continue;
            }
            if (!reply ||
                std::pair(reply->next, reply->next_offset) <= std::pair(request.from, request.offset)) {
                late_member = *endpoint;
            } else if (reply->is_gap) {
                gap.last = std::min(gap.last, Revision{reply->next.value - 1});
                gap.is_withheld = gap.is_withheld || reply->is_withheld;
            } else {
                std::iter_swap(endpoints_.begin(), endpoint);
                return {std::move(*reply)};
            }
            ++endpoint;
        }
        if (find_late_endpoints() || (!late_member.empty() && monotonic_now() < deadline)) continue;
        gap.silent_members = joined_by(silent_members_, "; ");
        if (!late_member.empty())
            gap.silent_members += (silent_members_.empty() ? "" : "; ") + late_member + " is behind";
        return {gap};
    }
}

std::optional<HistoryReach> HistorySource::reach_on_disk() {
    if (!find_members()) return std::nullopt;
    std::optional<HistoryReach> best;
    for (const Result<wire::NodeStatus>& status : ask_each<Result<wire::NodeStatus>>(
             endpoints_,
             [&](const std::string& endpoint) { return client::full_status(client_, endpoint); })) {
        if (!status || status->header.cluster != cluster_ || status->disk_history_first_revision == 0)
            continue;
        const Revision first{status->disk_history_first_revision - 1};
        if (!best || first < best->first)
            best = {first, std::chrono::milliseconds(status->disk_history_reach_ms)};
    }
    return best;
}

bool HistorySource::is_unrecorded(std::string_view key) const {
    if (proven_keys_.contains(key)) return false;
    return std::ranges::any_of(unrecorded_prefixes_,
                               [&](const std::string& prefix) { return key.starts_with(prefix); }) ||
           std::ranges::any_of(erased_, [&](const machine::ErasedKeys& keys) { return keys.contains(key); });
}

bool HistorySource::is_wholly_unrecorded(const KeyRange& range) const {
    const auto includes_range = [&](const std::string& prefix) {
        return machine::OwnedSpan::of_prefix(prefix).view().includes({range.key, range.range_end});
    };
    return std::ranges::any_of(unrecorded_prefixes_, includes_range) ||
           std::ranges::any_of(erased_, [&](const machine::ErasedKeys& keys) {
               return keys.is_prefix && includes_range(keys.key);
           });
}

std::optional<std::string> HistorySource::unrecorded_warning(const KeyRange& range) const {
    return unrecorded_warning(range, [](const std::string& /*key*/) { return true; });
}

std::optional<std::string> HistorySource::unrecorded_warning(
    const KeyRange& range, const std::function<bool(const std::string&)>& matters) const {
    if (range.range_end.empty() && proven_keys_.contains(range.key)) return std::nullopt;
    const machine::KeySpan span{range.key, range.range_end};
    std::vector<std::string> prefixes, erased, warnings;
    for (const std::string& prefix : unrecorded_prefixes_)
        if (machine::OwnedSpan::of_prefix(prefix).view().overlaps(span) && matters(prefix))
            prefixes.push_back(go_quoted(prefix));
    for (const machine::ErasedKeys& keys : erased_)
        if (keys.span().view().overlaps(span) && matters(keys.key)) erased.push_back(text_of(keys));
    if (!prefixes.empty())
        warnings.push_back("the history on disk lacks the changes of keys that begin with " +
                           joined_by(prefixes, ", ") + " (disk-history-skip)");
    if (!erased.empty()) warnings.push_back("the old values of " + joined_by(erased, ", ") + " were erased");
    return warnings.empty() ? std::nullopt : std::optional(joined_by(warnings, "; "));
}

// The member that has just answered is asked first, since another one may be down.
Result<void> HistorySource::find_members() {
    if (knows_members_) return {};
    const Result<MemberList> list = client_.members();
    if (!list) return list.error();
    cluster_ = list->header.cluster;
    endpoints_ = endpoints_of_all(globals_, *list);
    const auto answering = std::ranges::find(list->members, list->header.node, &Member::id);
    if (answering != list->members.end() && std::ranges::count(globals_.endpoints, answering->client_url) > 0)
        std::iter_swap(endpoints_.begin(), std::ranges::find(endpoints_, answering->client_url));
    for (const Member& member : list->members)
        if (member.client_url.empty()) members_without_endpoint_.push_back(member);
    knows_members_ = true;
    return {};
}

// A member that has just started does not know the others' endpoints yet. Only a gap is worth the wait.
bool HistorySource::find_late_endpoints() {
    if (members_without_endpoint_.empty()) return false;
    const Result<MemberList> list = members_as_advertised(globals_);
    for (Member& member : std::exchange(members_without_endpoint_, {})) {
        for (const Member& known : list ? list->members : std::vector<Member>{})
            if (known.id == member.id) member.client_url = known.client_url;
        if (member.client_url.empty())
            silent_members_.push_back(member.name + ": " + std::string(place_unknown));
        else
            endpoints_.push_back(member.client_url);
    }
    return true;
}

std::string text_of(const machine::ErasedKeys& keys) {
    if (!keys.is_prefix) return go_quoted(keys.key);
    return keys.key.empty() ? "all keys" : "the prefix " + go_quoted(keys.key);
}

Error another_cluster() {
    return {Code::wrong_cluster, "another cluster answers there"};
}

std::vector<std::string> endpoints_of_all(const Globals& globals, const MemberList& list) {
    std::vector<std::string> endpoints = globals.endpoints;
    for (const Member& member : list.members)
        if (!member.client_url.empty() && std::ranges::count(endpoints, member.client_url) == 0)
            endpoints.push_back(member.client_url);
    return endpoints;
}

}  // namespace kvbus::kvctl
