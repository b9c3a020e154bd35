#include "etcd/ranges/key_order_pages.h"

#include <map>
#include <span>

#include "etcd/replies/pacer.h"
#include "wire/big_endian.h"
#include "wire/client_frames.h"

namespace kvbus::etcd {

KeyOrderPages::KeyOrderPages(const Selection& selection, bool wants_sizes)
    : options_(selection.options),
      revision_min_(selection.view.revision_min),
      segments_(segments_of(selection)),
      left_(options_.limit != 0 ? options_.limit : UINT64_MAX),
      with_sizes_(wants_sizes && !options_.keys_only),
      continues_(selection.view.before) {
    begin_segment();
}

std::deque<KeyOrderPages::Segment> KeyOrderPages::segments_of(const Selection& selection) {
    const auto& [key, options, view] = selection;
    if (options.revision || view.writes == 0)
        return {{key, options.range_end, options.revision ? options.revision : view.before}};
    const machine::KeySpan whole{key, options.range_end};
    std::map<std::string, int> edges{{key, 0}};  // At each, so many written spans begin, less those that end.
    for (const machine::OwnedSpan& span : std::span(*view.written).first(view.writes)) {
        if (!whole.overlaps(span.view())) continue;
        ++edges[std::max(key, span.key)];
        const std::string end = span.view().is_point() ? client::key_after(span.key) : span.range_end;
        if (end != open_end() && whole.contains(end)) --edges[end];
    }
    std::deque<Segment> segments;
    int writes = 0;
    for (const auto& [start, change] : edges) {
        if (!segments.empty()) segments.back().range_end = start;
        writes += change;
        segments.push_back({start, options.range_end, writes > 0 ? view.after : view.before});
    }
    return segments;
}

// One record beyond the limit shows that there are more, whichever segment has it.
void KeyOrderPages::begin_segment() {
    // A node cuts a page by its bytes. One of release 0.23 may refuse it instead, and is then asked for less.
    constexpr std::uint64_t first_page_keys = 1024;
    if (segments_.empty() || summary_.more) return pager_.reset();
    GetOptions options = options_;
    options.range_end = segments_.front().range_end;
    options.revision = segments_.front().revision;
    options.limit = options_.limit != 0 ? left_ + 1 : 0;
    options.serializable = options.serializable || continues_;
    pager_.emplace(
        segments_.front().key, options,
        client::Paging{.keys = first_page_keys, .bytes = 2 * page_bytes_max, .revision_min = revision_min_});
    segments_.pop_front();
}

PageRequest KeyOrderPages::request() const {
    PageRequest request{pager_->key(), pager_->options(), with_sizes_, continues_};
    request.options.keys_only = request.options.keys_only || with_sizes_;
    return request;
}

bool KeyOrderPages::accept(Result<GetResult>& page) {
    if (page && with_sizes_ && !page->kvs.empty() &&
        page->kvs.front().value.size() != wire::value_size_bytes) {
        // A node of release 0.23 sends no sizes, so the page is read again with its values.
        with_sizes_ = false;
        return false;
    }
    if (!pager_->accept(page)) return false;
    if (!page) return true;
    if (!std::exchange(continues_, true)) summary_ = pager_->summary();
    summary_.more = page->kvs.size() > left_;
    if (summary_.more) page->kvs.pop_back();
    left_ -= page->kvs.size();
    if (pager_->is_done()) begin_segment();
    return true;
}

std::size_t KeyOrderPages::value_bytes_of(const KeyValue& record) const {
    return with_sizes_ ? wire::load_big_endian<std::uint32_t>(record.value.data()) : record.value.size();
}

}  // namespace kvbus::etcd
