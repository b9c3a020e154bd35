#include "node/history/disk_history.h"

#include <utility>

#include "base/overloaded.h"
#include "machine/permissions.h"

namespace kvbus::node {
namespace {

constexpr std::size_t history_queries_max = 16;

std::size_t reply_bytes_of(const wire::DiskHistoryReply& reply) {
    std::size_t bytes = 0;
    for (const WatchEvent& event : reply.events)
        bytes += 2 * event.kv.key.size() + event.kv.value.size() +
                 (event.previous ? event.previous->value.size() : 0);
    return bytes;
}

}  // namespace

DiskHistory::DiskHistory(const Config& config, Replica& replica, const LoggedRestrictions& restrictions,
                         Answers& answers, StatusSource status)
    : store_(config.history_store),
      replica_(replica),
      restrictions_(restrictions),
      answers_(answers),
      status_(std::move(status)) {
    if (store_ != nullptr && config.records_history)
        recorder_.emplace(*store_, config.unrecorded_prefixes, replica.machine);
}

void DiskHistory::serve(const Asker& asker, const wire::DiskHistoryRequest& request) {
    Waiting waiting{asker, {request.key, request.range_end}};
    if (const Result<void> allowed = check_permission(waiting); !allowed)
        return answers_.error(asker, allowed.error());
    if (store_ == nullptr) return answers_.error(asker, Code::unsupported, "it keeps no history on disk");
    wire::DiskHistoryRequest stored = request;
    if (recorder_) {
        if (request.last >= recorder_->submitted().revision) recorder_->flush(replica_.machine);
        // Later revisions are no gap, so the reply makes no progress, and the client asks again.
        const Revision end = recorder_->submitted().revision;
        if (request.from >= end)
            return answers_.reply(
                asker, wire::append_disk_history_reply,
                wire::DiskHistoryReply{.next = request.from, .next_offset = request.offset});
        stored.last = std::min(request.last, Revision{end.value - 1});
    }
    stored.last = std::min(stored.last, machine::revision_max);
    ask(std::move(waiting), std::move(stored));
}

void DiskHistory::serve(const Asker& asker, const wire::TimelineRequest& request, bool has_caught_up) {
    if (store_ == nullptr) return answers_.reply(asker, wire::append_timeline_reply, wire::Timeline{});
    flush();
    if (request.from) return ask({asker}, TimesFrom{request.from});
    const auto now = store_->time_of_day(), time = now - std::clamp(request.age, {}, now);
    ask({asker, {}, time, has_caught_up ? replica_.machine.revision() : Revision{}}, TimesAround{time});
}

void DiskHistory::serve(const Asker& asker, const wire::EraseDiskHistoryRequest& /*request*/) {
    if (store_ == nullptr) return answers_.reply(asker, wire::append_status_reply, status_());
    if (recorder_ && waiting_.size() < history_queries_max) recorder_->skip_all(replica_.machine);
    ask({asker}, EraseBefore{Revision{replica_.machine.revision().value + 1}});
}

void DiskHistory::turn(Instant now, bool is_trusted) {
    if (recorder_ && is_trusted) recorder_->turn(now, replica_.machine);
    deadline_ = recorder_ && is_trusted ? recorder_->deadline() : never;
    if (waiting_.empty()) return;
    for (const HistoryAnswer& each : store_->take_answers()) {
        answer(waiting_.front(), each);
        waiting_.pop_front();
    }
}

void DiskHistory::flush() {
    if (recorder_) recorder_->flush(replica_.machine);
}

Result<void> DiskHistory::check_permission(const Waiting& waiting) const {
    if (!waiting.asker.by) return {};
    return restrictions_.check_both([&](const machine::Auth& auth) {
        return machine::check_access(auth, waiting.asker.by, Access::read, waiting.keys.view());
    });
}

void DiskHistory::ask(Waiting waiting, HistoryQuery query) {
    if (waiting_.size() >= history_queries_max)
        return answers_.overloaded(waiting.asker, "too many reads wait for the history on disk");
    waiting_.push_back(std::move(waiting));
    store_->ask(std::move(query));
}

void DiskHistory::answer(const Waiting& waiting, const HistoryAnswer& answer) {
    const Asker& asker = waiting.asker;
    if (!answer) return answers_.error(asker, answer.error());
    const Overloaded send{
        [&](const wire::DiskHistoryReply& reply) {
            if (const Result<void> allowed = check_permission(waiting); !allowed)
                return answers_.error(asker, allowed.error());
            answers_.large_reply(asker, reply_bytes_of(reply), wire::append_disk_history_reply, reply);
        },
        [&](const std::vector<wire::TimeSpan>& spans) {
            answers_.large_reply(asker, spans.size() * sizeof(wire::RevisionSpan),
                                 wire::append_timeline_reply, timeline_of(waiting, spans));
        },
        [&](std::monostate /*erased*/) { answers_.reply(asker, wire::append_status_reply, status_()); }};
    std::visit(send, *answer);
}

// A revision was current at a time only if the next revision is known to be later.
wire::Timeline DiskHistory::timeline_of(const Waiting& waiting,
                                        const std::vector<wire::TimeSpan>& spans) const {
    if (spans.empty()) return {};
    const std::chrono::milliseconds now = store_->time_of_day();
    const wire::TimeSpan& first = spans.front();
    if (waiting.time) {
        const bool is_known =
            spans.size() > 1 ? spans[1].first.value == first.last.value + 1 : first.last == waiting.newest;
        if (!is_known) return {};
        return {.spans = {{first.last, now - first.begin, now - first.end}}};
    }
    wire::Timeline timeline{
        .spans = {{Revision{first.first.value - 1}, now - first.begin, now - first.begin}}};
    for (const wire::TimeSpan& span : spans)
        timeline.spans.push_back({span.last, now - span.begin, now - span.end});
    return timeline;
}

}  // namespace kvbus::node
