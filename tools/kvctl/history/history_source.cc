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

}  // namespace

std::string HistoryGap::text() const {
    const std::string revisions = first.value <= 2 ? "revisions up to " + std::to_string(last.value) + " are"
                                  : first == last  ? "revision " + std::to_string(last.value) + " is"
                                                   : "revisions " + std::to_string(first.value) + " to " +
                                                        std::to_string(last.value) + " are";
    return revisions + " compacted, and in no member's history on disk" +
           (silent_members.empty() ? "" : " that could be read (" + silent_members + ")");
}

Error HistoryGap::error() const {
    Error error{Code::compacted, text()};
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

const std::string* HistorySource::unrecorded_prefix_of(std::string_view key) const {
    const auto found = std::ranges::find_if(
        unrecorded_prefixes_, [&](const std::string& prefix) { return key.starts_with(prefix); });
    return found == unrecorded_prefixes_.end() ? nullptr : &*found;
}

std::optional<std::string> HistorySource::unrecorded_warning(const KeyRange& range) const {
    std::string prefixes;
    for (const std::string& prefix : unrecorded_prefixes_)
        if (machine::OwnedSpan::of_prefix(prefix).view().overlaps({range.key, range.range_end}))
            prefixes += (prefixes.empty() ? "" : ", ") + go_quoted(prefix);
    if (prefixes.empty()) return std::nullopt;
    return "the history on disk lacks the changes of keys that begin with " + prefixes +
           " (disk-history-skip)";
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
