#include "machine/arrange.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "machine/range_order.h"

namespace kvbus::machine {
namespace {

constexpr std::uint64_t no_limit = std::numeric_limits<std::uint64_t>::max();
constexpr std::uint64_t spare_records = 64;  // kept beyond twice the limit before the worst are dropped

bool within(Revision revision, Revision min, Revision max) {
    return revision >= min && (!max || revision <= max);
}

bool passes(const RangeQuery& query, const Record& record) {
    return within(record.mod_revision, query.mod_revision_min, query.mod_revision_max) &&
           within(record.create_revision, query.create_revision_min, query.create_revision_max);
}

bool overlaps(Interval revisions, Revision min, Revision max) {
    return revisions.max >= min.value && (!max || revisions.min <= max.value);
}

}  // namespace

bool takes_all(const RangeQuery& query) {
    return query.limit == 0 && !query.count_only && !query.keys_only && !has_filter(query);
}

RangeResult arrange_one(const RangeQuery& query, const AnswerBounds& bounds, Record record) {
    if (query.count_only || !passes(query, record)) return {.count = 1};
    if (record.key.size() + (query.keys_only ? 0 : record.value.size()) + bounds.record_overhead >
        bounds.bytes_max)
        return {.code = Code::too_large, .count = 1};
    if (query.keys_only && !bounds.page.views_values) record.value = {};
    return {.records = {record}, .count = 1};
}

Arrangement::Arrangement(const RangeQuery& query, const AnswerBounds& bounds)
    : query_(query),
      bounds_(bounds),
      has_filter_(has_filter(query)),
      takes_first_((query.sort_order == SortOrder::none && !has_filter_) ||
                   (query.sort_target == SortTarget::key && query.sort_order != SortOrder::descend)),
      limit_(query.limit == 0 ? no_limit : query.limit),
      page_left_(bounds.page.is_cut && bounds.page.bytes_max != 0 && is_in_key_order(query)
                     ? bounds.page.bytes_max
                     : no_limit),
      is_sorted_(query.sort_target == SortTarget::key && query.sort_order != SortOrder::descend) {}

std::uint64_t Arrangement::wanted_max() const {
    return takes_first_ && !has_filter_ ? limit_ : no_limit;
}

std::uint64_t Arrangement::bytes_of(const Record& record) const {
    return record.key.size() + (query_.keys_only ? 0 : record.value.size()) + bounds_.record_overhead;
}

bool Arrangement::before(const Record& a, const Record& b) const {
    const int order = order_of(a, b, query_.sort_target);
    if (order != 0) return query_.sort_order == SortOrder::descend ? order > 0 : order < 0;
    return a.key < b.key;
}

// The room is taken at once: to move a hundred thousand records would take a turn of its own.
bool Arrangement::expect(std::uint64_t count) {
    if (has_filter_ || limit_ != no_limit || page_left_ != no_limit) return true;
    too_large_ = count * bounds_.record_overhead > bounds_.bytes_max;
    if (!too_large_) records_.reserve(count);
    return !too_large_;
}

bool Arrangement::add(const Record& record) {
    if (query_.count_only) return false;
    if (has_filter_ && !passes(query_, record)) return true;
    if (cut_ && !before(record, records_[limit_ - 1])) return true;
    if (page_left_ != no_limit) {
        cut_ = !records_.empty() && bytes_of(record) > page_left_;
        if (cut_) return false;
        page_left_ -= std::min(page_left_, bytes_of(record));
    }
    records_.push_back(record);
    // Of what a limit may cut off again, only the overhead counts before the end.
    if (limit_ == no_limit) {
        bytes_ += bytes_of(record);
    } else if (records_.size() <= limit_ && !cut_) {
        bytes_ += bounds_.record_overhead;
    }
    too_large_ = bytes_ > bounds_.bytes_max;
    if (too_large_) return false;
    if (takes_first_) return records_.size() <= limit_;
    if (records_.size() / 2 >= limit_ && records_.size() - limit_ >= limit_ + spare_records) keep_best();
    return true;
}

void Arrangement::keep_best() {
    const auto end = records_.begin() + static_cast<std::ptrdiff_t>(limit_);
    std::ranges::nth_element(records_, end - 1,
                             [this](const auto& a, const auto& b) { return before(a, b); });
    records_.erase(end, records_.end());
    cut_ = true;
}

bool Arrangement::picks_best() const {
    return !takes_first_ && limit_ != no_limit && query_.sort_target != SortTarget::value;
}

// Groups do not overlap, so `first_key` stands to the keys of other groups as each of its own does.
Record Arrangement::best_of(std::string_view first_key, const RecordBounds& group) const {
    const auto best = query_.sort_order == SortOrder::descend ? &Interval::max : &Interval::min;
    return {.key = first_key,
            .create_revision = Revision{group.create_revision.*best},
            .mod_revision = Revision{group.mod_revision.*best},
            .version = group.version.*best};
}

bool Arrangement::rules_out(std::string_view first_key, const RecordBounds& group) {
    if (!overlaps(group.mod_revision, query_.mod_revision_min, query_.mod_revision_max) ||
        !overlaps(group.create_revision, query_.create_revision_min, query_.create_revision_max))
        return true;
    if (!picks_best()) return false;
    if (records_.size() > limit_ && records_.size() - limit_ > limit_ / 2) keep_best();
    return cut_ && !before(best_of(first_key, group), records_[limit_ - 1]);
}

bool Arrangement::sort_some(std::uint64_t records_max) {
    if (is_sorted_ || too_large_) return true;
    if (in_runs_ == records_.size()) {
        merge_some(records_max);
        return is_sorted_;
    }
    const auto run = std::span(records_).subspan(in_runs_, std::min(records_max, records_.size() - in_runs_));
    std::ranges::for_each(run, [](const Record& record) { prefetch(record); });
    std::ranges::sort(run, [this](const auto& a, const auto& b) { return before(a, b); });
    in_runs_ += run.size();
    is_sorted_ = run.size() == records_.size();
    if (!is_sorted_) runs_.emplace_back(run);
    return is_sorted_;
}

void Arrangement::merge_some(std::uint64_t records_max) {
    const auto begins_later = [this](const auto& a, const auto& b) { return before(b.front(), a.front()); };
    merged_.reserve(records_.size());
    std::ranges::make_heap(runs_, begins_later);
    for (; records_max > 0 && !runs_.empty(); --records_max) {
        std::ranges::pop_heap(runs_, begins_later);
        merged_.push_back(runs_.back().front());
        runs_.back() = runs_.back().subspan(1);
        if (runs_.back().empty()) {
            runs_.pop_back();
        } else {
            // That record is compared when this run has won again.
            if (runs_.back().size() > 1) prefetch(runs_.back()[1]);
            std::ranges::push_heap(runs_, begins_later);
        }
    }
    is_sorted_ = runs_.empty();
    if (is_sorted_) records_ = std::move(merged_);
}

void Arrangement::finish(RangeResult& result) {
    while (!is_sorted_ && !too_large_)
        sort_some(no_limit);
    if (records_.size() > limit_) {
        records_.resize(limit_);
        cut_ = true;
    }
    std::uint64_t bytes = 0;
    for (Record& record : records_) {
        bytes += bytes_of(record);
        if (query_.keys_only && !bounds_.page.views_values) record.value = {};
    }
    if (too_large_ || bytes > bounds_.bytes_max) {
        result.code = Code::too_large;
        return;
    }
    result.more = cut_;
    result.records = std::move(records_);
}

}  // namespace kvbus::machine
