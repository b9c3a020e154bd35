#include "etcd/watch/watch_cursor.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "etcd/services/translation.h"

namespace kvbus::etcd {
namespace {

constexpr std::size_t full_reply_bytes = 3 << 19;  // etcd's; most clients take 4 MiB
constexpr std::size_t event_overhead = 64;

std::size_t bytes_of(const KeyValue& kv) {
    return kv.key.size() + kv.value.size() + event_overhead;
}

}  // namespace

WatchCursor::WatchCursor(const pb::WatchCreate& request, Revision next, Revision present)
    : first_wanted_(revision_of(request.start_revision())),
      may_fragment_(request.fragment()),
      next_(next),
      present_(present) {}

WatchCursor::Step WatchCursor::advance(WatchBatch batch, Revision last) {
    std::ranges::move(batch.events, std::back_inserter(partial_));
    const auto first_from = [&](Revision revision) {
        return std::ranges::lower_bound(partial_, revision, {},
                                        [](const WatchEvent& event) { return event.kv.mod_revision; });
    };
    const Revision after_last{last.value + 1};
    Step step{.was_cut = last && first_from(after_last) < first_from(batch.next)};
    skip_to(step.was_cut ? after_last : batch.next);
    const auto end = first_from(next_);
    for (auto event = partial_.begin(); event != end; ++event)
        if (event->kv.mod_revision >= first_wanted_) add(step.replies, *event);
    partial_.erase(partial_.begin(), step.was_cut ? partial_.end() : end);
    if (partial_.empty()) partial_.shrink_to_fit();
    return step;
}

void WatchCursor::add(std::vector<pb::WatchReply>& replies, WatchEvent& event) {
    const Revision revision = event.kv.mod_revision;
    const std::size_t bytes = bytes_of(event.kv) + (event.previous ? bytes_of(*event.previous) : 0);
    const bool is_full = reply_bytes_ + bytes > full_reply_bytes;
    const bool goes_on = !replies.empty() && replies.back().header().revision() == signed_of(revision);
    if (replies.empty() || (goes_on ? is_full && may_fragment_ : is_full || revision > present_)) {
        if (goes_on) replies.back().set_fragment(true);
        replies.emplace_back();
        reply_bytes_ = 0;
    }
    reply_bytes_ += bytes;
    replies.back().mutable_header()->set_revision(signed_of(revision));
    pb::Event& told = *replies.back().add_events();
    told.set_type(event.is_put ? pb::Event::PUT : pb::Event::DELETE);
    if (!event.is_put) event.kv = {.key = std::move(event.kv.key), .mod_revision = revision};
    *told.mutable_kv() = message_of(event.kv);
    if (event.previous) *told.mutable_prev_kv() = message_of(*event.previous);
}

}  // namespace kvbus::etcd
