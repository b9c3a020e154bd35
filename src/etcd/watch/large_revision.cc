#include "etcd/watch/large_revision.h"

#include <utility>

#include "base/check.h"
#include "etcd/replies/layout.h"
#include "etcd/services/translation.h"

namespace kvbus::etcd {

LargeRevision::LargeRevision(Call& call, const std::string& key, const WatchOptions& options,
                             pb::WatchReply head, const WatchCursor::Measured& measured, OnEnd on_end)
    : call_(call),
      start_(key, options),
      place_(start_),
      head_(std::move(head)),
      left_(measured),
      pacer_(call),
      on_end_(std::move(on_end)) {}

wire::WatchRequest LargeRevision::request(const client::WatchPlace& place, std::size_t bytes) const {
    wire::WatchRequest request = place.request();
    request.no_wait = request.resumes = true;
    request.bytes_max = bytes;
    return request;
}

void LargeRevision::advance() {
    KV_CHECK(left_.events > 0, "a large revision ends with its last event");
    const std::size_t bytes = pacer_.begin_page(left_.bytes / left_.events);
    if (bytes == 0) return;
    client::read_events(call_.client(), request(place_, bytes),
                        call_.on_result([this](Result<client::WatchAnswer>& answer) { take(answer); }));
}

// A node keeps a revision for some seconds after each answer that ends within it
// (node/reads/awaited_watches.h).
void LargeRevision::tick(Instant now) {
    if (pacer_.take_renewal(now)) {
        wire::WatchRequest first_key = request(start_, 1);
        first_key.keys_only = true;
        client::read_events(call_.client(), first_key, [](const Result<client::WatchAnswer>&) {});
    }
    advance();
}

void LargeRevision::take(Result<client::WatchAnswer>& answer) {
    pacer_.end_page();
    if (!answer) return end(answer.error());
    if (!left_.is_fragmented && left_.bytes > large_reply_bytes_max) return end(Error{Code::too_large});
    const Revision revision = revision_of(head_.header().revision());
    const bool is_last = answer->reply.next > revision;
    std::vector<WatchEvent> events = std::exchange(answer->reply.events, {});
    (void)place_.advance(answer->header, answer->reply);
    std::erase_if(events, [&](const WatchEvent& event) { return event.kv.mod_revision != revision; });
    std::string text;
    for (const EncodedEvent& event : encode_events(events))
        text += left_.is_json ? json_element_of(event) : event.field;
    const bool is_complete = events.size() == left_.events;
    // The measured events and the measured bytes must run out together, and no later than the revision.
    const bool fits_measure = text.size() <= left_.bytes && is_complete == (text.size() == left_.bytes);
    if (!fits_measure || (is_last && !is_complete))
        return end(Error{Code::unavailable, "the events of a revision have changed between two reads"});
    if (!events.empty()) send(text);
    call_.gateway().shared.meter.sent_events += events.size();
    left_.events -= events.size();
    left_.bytes -= text.size();
    if (is_complete) return end(std::nullopt);
    advance();
}

void LargeRevision::send(std::string_view events) {
    const bool is_first = !has_begun(), is_last = events.size() == left_.bytes;
    pacer_.note_output();
    if (left_.is_fragmented) {
        head_.set_fragment(!is_last);
        return call_.output().send_events(pb::WatchReply(head_), events);
    }
    if (is_first) {
        const std::size_t comma = left_.is_json ? 1 : 0;
        const std::string opening = left_.is_json ? R"({"result":)" : "";
        call_.output().complete(*head_.mutable_header());
        const Gap gap{&head_, pb::WatchReply::kEventsFieldNumber, left_.events, left_.bytes - comma};
        const Layout layout = lay_out(head_, {&gap, 1}, call_.is_grpc());
        closing_ = layout.texts.back() + (left_.is_json ? "}\n" : "");
        call_.output().begin_message(opening.size() + layout.texts.front().size() + gap.bytes +
                                     closing_.size());
        call_.output().send_encoded(opening + layout.texts.front());
        events.remove_prefix(comma);
    }
    call_.output().send_encoded(events);
    if (!is_last) return;
    call_.output().send_encoded(closing_);
    call_.output().end_message();
}

void LargeRevision::end(const std::optional<Error>& failure) {
    std::exchange(on_end_, {})(failure);
}

}  // namespace kvbus::etcd
