#include "kvctl/undo/times.h"

#include <algorithm>
#include <utility>

#include <CLI/Error.hpp>

#include "base/clock.h"
#include "client/extensions.h"
#include "kvctl/each_endpoint.h"
#include "kvctl/flags.h"
#include "kvctl/text_forms.h"

namespace kvbus::kvctl {
namespace {

Result<RevisionTimes> ask_members_once(const Globals& globals, Client& client) {
    const Result<MemberList> list = client.members();
    if (!list) return list.error();
    std::vector<std::string> endpoints = globals.endpoints;
    for (const Member& member : list->members)
        if (!member.client_url.empty() && std::ranges::count(endpoints, member.client_url) == 0)
            endpoints.push_back(member.client_url);
    auto answers =
        ask_each<std::pair<Result<wire::Timeline>, Moment>>(endpoints, [&](const std::string& endpoint) {
            Result<wire::Timeline> timeline = client::timeline(client, endpoint);
            return std::pair(std::move(timeline), time_of_day());
        });
    RevisionTimes times;
    for (auto& [timeline, received] : answers)
        if (timeline && timeline->header.cluster == list->header.cluster)
            times.add(std::move(*timeline), received);
    if (times.earliest() || answers.front().first) return times;
    const Error& error = answers.front().first.error();
    return error.code == Code::unsupported
               ? Error{error.code, "the nodes' release keeps no times; upgrade it"}
               : error;
}

}  // namespace

void RevisionTimes::add(wire::Timeline timeline, Moment received) {
    if (!timeline.spans.empty()) members_.push_back({std::move(timeline.spans), received});
}

// A member that was cut off has applied revisions late, so the earliest report counts.
std::optional<Moment> RevisionTimes::time_of(Revision revision) const {
    std::optional<Moment> earliest;
    for (const auto& [spans, received] : members_) {
        const auto span = std::ranges::lower_bound(spans, revision, {}, &wire::RevisionSpan::last);
        if (span == spans.begin() || span == spans.end()) continue;
        earliest = std::min(earliest.value_or(Moment::max()), received - span->last_age);
    }
    return earliest;
}

std::optional<Revision> RevisionTimes::revision_at(Moment moment) const {
    std::optional<Revision> latest;
    for (const auto& [spans, received] : members_) {
        const auto after =
            std::ranges::upper_bound(spans, received - moment, std::greater{}, &wire::RevisionSpan::last_age);
        if (after != spans.begin()) latest = std::max(latest.value_or(Revision{}), std::prev(after)->last);
    }
    return latest;
}

std::optional<Moment> RevisionTimes::earliest() const {
    std::optional<Moment> earliest;
    for (const auto& [spans, received] : members_)
        earliest = std::min(earliest.value_or(Moment::max()), received - spans.front().last_age);
    return earliest;
}

// A member has one second to answer, which bounds the error of its times. A slow cluster is asked again.
Result<RevisionTimes> ask_for_times(const Globals& globals, Client& client) {
    for (const Instant deadline = monotonic_now() + globals.timeout;;) {
        Result<RevisionTimes> times = ask_members_once(globals, client);
        if (times || times.error().code != Code::timeout || monotonic_now() >= deadline) return times;
    }
}

std::optional<Moment> time_of_revision(const Globals& globals, Client& client, Revision revision) {
    const Result<RevisionTimes> times = ask_members_once(globals, client);
    return times ? times->time_of(revision) : std::nullopt;
}

void add_at_flag(CLI::App& app, std::optional<Moment>& target, const char* help) {
    add_text(
        app, "--at",
        {"TIME", "is no time such as 90s, 10m or 2d (ago), 14:05, 2026-12-26 or 2026-12-26T14:05:00Z", help},
        [&target](std::string_view text) {
            const Moment now = time_of_day();
            if (const auto why = ambiguity_of(text, now))
                throw CLI::ValidationError("--at", go_quoted(text) + " " + *why);
            return (target = parse_moment(text, now)).has_value();
        });
}

Result<Revision> revision_meant(const Globals& globals, Revision revision, std::optional<Moment> at) {
    if (!at) return revision;
    if (revision) return Error{Code::invalid_argument, "--at and --rev cannot be used together; choose one"};
    if (*at > time_of_day())
        return Error{Code::invalid_argument,
                     "--at: " + utc_text(*at) +
                         " is in the future. For an earlier day, give the date; for UTC, add Z"};
    const Result<RevisionTimes> times = ask_for_times(globals, connect(globals));
    if (!times) return times.error();
    if (const auto found = times->revision_at(*at)) return *found;
    return Error{Code::compacted, "--at means " + utc_text(*at) +
                                      ", but the members know times only since they were started" +
                                      (times->earliest() ? ", at " + utc_text(*times->earliest()) : "") +
                                      "; find the revision with 'kvctl history', and use --rev"};
}

}  // namespace kvbus::kvctl
