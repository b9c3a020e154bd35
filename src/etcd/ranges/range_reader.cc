#include "etcd/ranges/range_reader.h"

#include <algorithm>
#include <deque>
#include <set>
#include <utility>

#include "machine/query/order.h"

namespace kvbus::etcd {
namespace {

constexpr std::size_t range_page_bytes = 2 << 20;

// A part of a range whose keys are all read at one revision.
struct Segment {
    std::string key;
    std::string range_end;
    Revision revision;
};

std::vector<Segment> segments_of(const StoreView& view, const std::string& key, const GetOptions& options) {
    if (options.revision) return {{key, options.range_end, options.revision}};
    const machine::KeySpan whole{key, options.range_end};
    std::set<std::string> starts{key};
    for (const machine::KeySpan span : view.written) {
        const std::string first(span.key);
        for (const std::string& edge :
             {first, span.is_point() ? client::key_after(first) : std::string(span.range_end)})
            if (whole.contains(edge)) starts.insert(edge);
    }
    std::vector<Segment> segments;
    for (const std::string& start : starts) {
        if (!segments.empty()) segments.back().range_end = start;
        const bool is_written =
            std::ranges::any_of(view.written, [&](machine::KeySpan span) { return span.contains(start); });
        segments.push_back({start, options.range_end, is_written ? view.after : view.before});
    }
    return segments;
}

// One record beyond the limit shows that there are more, whichever segment has it.
OrStatus<RangeSummary> read_by_key(const RangeReader& reader, const std::string& key, GetOptions options,
                                   const RangeReader::Sink& sink) {
    const bool has_limit = options.limit != 0;
    std::uint64_t left = has_limit ? options.limit : UINT64_MAX;
    RangeSummary summary;
    for (const Segment& segment : segments_of(reader.view, key, options)) {
        options.range_end = segment.range_end;
        options.revision = segment.revision;
        options.limit = has_limit ? left + 1 : 0;
        client::Pager pager(
            segment.key, options,
            {.keys = first_page_keys, .bytes = range_page_bytes, .revision_min = reader.view.revision_min});
        while (!pager.is_done()) {
            if (reader.caller.is_gone) return errors::timed_out;
            Result<std::vector<KeyValue>> page = pager.next(reader.caller.client);
            if (!page) return status_of(page.error());
            summary = pager.summary();
            summary.more = page->size() > left;
            if (summary.more) page->pop_back();
            left -= page->size();
            if (auto refusal = sink(*page)) return *refusal;
            if (summary.more) return summary;
        }
    }
    return summary;
}

// Keeps the first records in the requested order, with ties by key, as a node does (machine/arrange.h).
class RecordSorter {
  public:
    RecordSorter(const GetOptions& options, LargeReply& reply) : options_(options), reply_(reply) {}

    [[nodiscard]] std::optional<Status> add(std::span<KeyValue> page) {
        for (KeyValue& record : page) {
            if (auto refusal = reply_.reserve(client::memory_of(record))) return refusal;
            records_.push_back(std::move(record));
        }
        if (options_.limit != 0 && records_.size() / 2 > options_.limit) sort_and_cut();
        return std::nullopt;
    }

    // The reply stays charged for these records until it is sent, since malloc keeps their memory.
    [[nodiscard]] std::optional<Status> empty_into(const RangeReader::Sink& sink) {
        sort_and_cut();
        while (!records_.empty()) {
            std::vector<KeyValue> part;
            for (std::size_t bytes = 0; !records_.empty() && bytes < range_page_bytes; records_.pop_front()) {
                if (options_.keys_only) records_.front().value.clear();
                bytes += client::memory_of(part.emplace_back(std::move(records_.front())));
            }
            if (auto refusal = sink(part)) return refusal;
        }
        return std::nullopt;
    }

    [[nodiscard]] bool has_cut() const { return has_cut_; }

  private:
    void sort_and_cut() {
        std::ranges::sort(records_, [this](const KeyValue& a, const KeyValue& b) {
            return client::sorts_before(a, b, options_);
        });
        for (; options_.limit != 0 && records_.size() > options_.limit; records_.pop_back()) {
            reply_.claim().resize(reply_.claim().bytes() - client::memory_of(records_.back()));
            has_cut_ = true;
        }
    }

    const GetOptions& options_;
    LargeReply& reply_;
    std::deque<KeyValue> records_;
    bool has_cut_ = false;
};

}  // namespace

OrStatus<RangeSummary> RangeReader::read(const std::string& key, const GetOptions& options,
                                         const Sink& sink) const {
    if (machine::is_in_key_order(options)) return read_by_key(*this, key, options, sink);
    // With a target but no order, etcd sorts only the records that the limit has fetched.
    const bool takes_first =
        options.sort_order == SortOrder::none && !machine::has_filter(options) && options.limit != 0;
    GetOptions unsorted = options;
    unsorted.limit = takes_first ? options.limit + 1 : 0;
    unsorted.keys_only = options.keys_only && options.sort_target != SortTarget::value;
    RecordSorter sorter(options, reply);
    auto outcome =
        read_by_key(*this, key, unsorted, [&](std::span<KeyValue> page) { return sorter.add(page); });
    if (auto* summary = std::get_if<RangeSummary>(&outcome)) {
        if (auto refusal = sorter.empty_into(sink)) return *refusal;
        summary->more = sorter.has_cut();
    }
    return outcome;
}

}  // namespace kvbus::etcd
