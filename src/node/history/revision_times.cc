#include "node/history/revision_times.h"

#include <utility>

namespace kvbus::node {
namespace {

constexpr Duration span_min = std::chrono::milliseconds{100};
constexpr int ages_per_span = 100;

}  // namespace

void RevisionTimes::add(Instant now, Revision current) {
    if (spans_.size() > 1 && now - spans_.back().begin <= span_min) {
        spans_.back() = {current, spans_.back().begin, now};
        return;
    }
    if (spans_.size() >= spans_max) merge_old_spans(now);
    spans_.push_back({current, now, now});
}

void RevisionTimes::merge_old_spans(Instant now) {
    std::vector<Span> merged;
    for (const Span& span : spans_) {
        if (merged.size() > 1 && span.end - merged.back().begin <= (now - span.end) / ages_per_span) {
            merged.back() = {span.last, merged.back().begin, span.end};
        } else {
            merged.push_back(span);
        }
    }
    spans_ = std::move(merged);
}

wire::Timeline RevisionTimes::timeline(Instant now) const {
    const auto age_of = [now](Instant time) {
        return std::chrono::floor<std::chrono::milliseconds>(now - time);
    };
    wire::Timeline timeline;
    timeline.spans.reserve(spans_.size());
    for (const Span& span : spans_)
        timeline.spans.push_back({span.last, age_of(span.begin), age_of(span.end)});
    return timeline;
}

}  // namespace kvbus::node
