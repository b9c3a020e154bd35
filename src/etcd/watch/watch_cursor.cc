#include "etcd/watch/watch_cursor.h"

#include <algorithm>

#include "etcd/services/translation.h"

namespace kvbus::etcd {
namespace {

constexpr std::size_t full_reply_bytes = 3 << 19;  // This is etcd's limit; most clients accept 4 MiB.

}  // namespace

WatchCursor::WatchCursor(const pb::WatchCreate& request, Revision next, Revision present)
    : first_wanted_(revision_of(request.start_revision())),
      may_fragment_(request.fragment()),
      next_(next),
      present_(present) {}

WatchCursor::Step WatchCursor::advance(std::span<const EncodedEvent> events, Revision batch_next,
                                       Revision last) {
    const auto first_from = [](auto& sorted, Revision revision) {
        return std::ranges::lower_bound(sorted, revision, {}, &EncodedEvent::revision);
    };
    events = {first_from(events, next_), events.end()};
    const bool continues_revision = !partial_.empty();
    if (continues_revision) {
        partial_.insert(partial_.end(), events.begin(), events.end());
        events = partial_;
    }
    const Revision after_last{last.value + 1};
    Step step{.was_cut = last && first_from(events, after_last) < first_from(events, batch_next)};
    skip_to(step.was_cut ? after_last : batch_next);
    const auto whole = events.first(static_cast<std::size_t>(first_from(events, next_) - events.begin()));
    for (const EncodedEvent& event : whole)
        if (event.revision >= first_wanted_) add(step.replies, event);
    const auto rest = step.was_cut ? events.last(0) : events.subspan(whole.size());
    if (!continues_revision || rest.size() < partial_.size())
        partial_ = std::vector<EncodedEvent>(rest.begin(), rest.end());
    return step;
}

void WatchCursor::add(std::vector<Reply>& replies, const EncodedEvent& event) const {
    const bool is_full =
        !replies.empty() && replies.back().events.size() + event.field.size() > full_reply_bytes;
    const bool is_same_revision = !replies.empty() && replies.back().revision == event.revision;
    if (replies.empty() ||
        (is_same_revision ? is_full && may_fragment_ : is_full || event.revision > present_)) {
        if (is_same_revision) replies.back().is_fragment = true;
        replies.emplace_back();
    }
    replies.back().revision = event.revision;
    replies.back().events += event.field;
}

}  // namespace kvbus::etcd
