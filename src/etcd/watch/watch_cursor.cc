#include "etcd/watch/watch_cursor.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "base/check.h"

namespace kvbus::etcd {
namespace {

constexpr std::size_t full_reply_bytes = 3 << 19;    // etcd's limit; most clients accept 4 MiB.
constexpr std::size_t partial_bytes_max = 64 << 10;  // Each of many watches may keep this much.

std::size_t bytes_of(std::span<const EncodedEvent> events) {
    std::size_t bytes = 0;
    for (const EncodedEvent& event : events)
        bytes += event.field.size();
    return bytes;
}

}  // namespace

WatchCursor::WatchCursor(const pb::WatchCreate& request, Revision next, Revision present, bool is_json)
    : first_wanted_(revision_of(request.start_revision())),
      may_fragment_(request.fragment()),
      is_json_(is_json),
      next_(next),
      present_(present) {}

std::string_view WatchCursor::Reply::concatenated(std::string& scratch) const {
    if (events.size() == 1) return events.front().field;
    scratch.clear();
    scratch.reserve(bytes);
    for (const EncodedEvent& event : events)
        scratch += event.field;
    return scratch;
}

WatchCursor::Step WatchCursor::advance(std::span<const EncodedEvent> events, Revision batch_next,
                                       Revision last) {
    const auto first_from = [](auto& sorted, Revision revision) {
        return std::ranges::lower_bound(sorted, revision, {}, &EncodedEvent::revision);
    };
    events = {first_from(events, std::max(next_, first_wanted_)), events.end()};
    if (is_measuring()) {
        measure({events.begin(), first_from(events, Revision{next_.value + 1})});
        is_measured_ = batch_next > next_;
        large_.is_fragmented = may_fragment_ && (is_json_ || large_.bytes > full_reply_bytes);
        return {};
    }
    Step step{.joined = std::exchange(partial_, {})};
    if (!step.joined.empty()) {
        step.joined.insert(step.joined.end(), events.begin(), events.end());
        events = step.joined;
    }
    const Revision after_last{last.value + 1};
    step.was_cut = last && first_from(events, after_last) < first_from(events, batch_next);
    skip_to(step.was_cut ? after_last : batch_next);
    const auto whole = events.first(static_cast<std::size_t>(first_from(events, next_) - events.begin()));
    for (const EncodedEvent& event : whole)
        add(step.replies, event);
    const auto rest = step.was_cut ? events.last(0) : events.subspan(whole.size());
    if (bytes_of(rest) > partial_bytes_max) {
        measure(rest);
    } else {
        partial_.assign(rest.begin(), rest.end());
    }
    return step;
}

// A fragment is a message of its own, which becomes JSON as a whole.
void WatchCursor::measure(std::span<const EncodedEvent> events) {
    large_.is_json = is_json_ && !may_fragment_;
    large_.events += events.size();
    for (const EncodedEvent& event : events)
        large_.bytes += large_.is_json ? json_element_of(event).size() : event.field.size();
}

void WatchCursor::skip_measured() {
    ++next_.value;
    is_measured_ = false;
    large_ = {};
}

void WatchCursor::discard_partial_revision() {
    partial_ = {};
    if (!is_measured_) large_ = {};
}

void WatchCursor::add(std::vector<Reply>& replies, const EncodedEvent& event) const {
    const auto needs_new_reply = [&] {
        if (replies.empty()) return true;
        const bool is_full = replies.back().bytes + event.field.size() > full_reply_bytes;
        // A revision is split only for a client that has asked for fragments.
        if (replies.back().revision == event.revision) return is_full && may_fragment_;
        // Past revisions share replies, whereas each later one gets its own.
        return is_full || event.revision > present_;
    };
    if (needs_new_reply()) {
        if (!replies.empty() && replies.back().revision == event.revision) replies.back().is_fragment = true;
        replies.push_back({.events = {&event, 0U}});
    }
    Reply& reply = replies.back();
    KV_CHECK(std::to_address(reply.events.end()) == &event, "the events of a reply are adjacent");
    reply.revision = event.revision;
    reply.events = {reply.events.data(), reply.events.size() + 1};
    reply.bytes += event.field.size();
}

}  // namespace kvbus::etcd
