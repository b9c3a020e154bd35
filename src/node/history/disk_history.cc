#include "node/history/disk_history.h"

#include <utility>

#include "base/overloaded.h"
#include "machine/permissions.h"
#include "machine/privacy/privacy.h"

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
                         const Members& members, Peers& peers, Answers& answers, StatusSource status)
    : store_(config.history_store),
      replica_(replica),
      restrictions_(restrictions),
      peers_(peers),
      answers_(answers),
      status_(std::move(status)),
      copier_(config, members, peers) {
    if (store_ == nullptr) return;
    pass_on_erasures();
    if (!config.records_history) return;
    recorder_.emplace(*store_, config.unrecorded_prefixes, replica.machine, config.memory.history_block);
    durable_end_ = recorder_->submitted().revision;
}

void DiskHistory::serve(const Requester& requester, const wire::DiskHistoryRequest& request) {
    Waiting waiting{requester, {request.key, request.range_end}, request.from, request.reads};
    if (const Result<void> allowed = check_permission(waiting); !allowed)
        return answers_.error(requester, allowed.error());
    if (store_ == nullptr) return answers_.error(requester, Code::unsupported, "it keeps no history on disk");
    if (const auto gap = forbidden_part(waiting, std::min(request.last, machine::revision_max)))
        return answers_.reply(requester, wire::append_disk_history_reply, *gap);
    wire::DiskHistoryRequest stored = request;
    if (recorder_) {
        if (request.last >= recorder_->submitted().revision) recorder_->flush(replica_.machine);
        // Later revisions are no gap, so the reply makes no progress, and the client asks again.
        const Revision end = recorder_->submitted().revision;
        if (request.from >= end)
            return answers_.reply(
                requester, wire::append_disk_history_reply,
                wire::DiskHistoryReply{.next = request.from, .next_offset = request.offset});
        stored.last = std::min(request.last, Revision{end.value - 1});
    }
    stored.last = std::min(stored.last, machine::revision_max);
    ask(std::move(waiting), std::move(stored));
}

void DiskHistory::serve(Instant now, const Requester& requester, const wire::TimelineRequest& request,
                        bool has_caught_up) {
    if (store_ == nullptr) return answers_.reply(requester, wire::append_timeline_reply, wire::Timeline{});
    flush();
    if (request.from) return ask({requester}, TimesFrom{request.from});
    const auto present = store_->time_of_day(), time = present - std::clamp(request.age, {}, present);
    ask({.requester = requester,
         .time = time,
         .newest = has_caught_up ? replica_.machine.revision() : Revision{},
         .step = recorder_ ? recorder_->step_since(now) : std::chrono::milliseconds{}},
        TimesAround{time});
}

void DiskHistory::serve(const Requester& requester, const wire::EraseDiskHistoryRequest& /*request*/) {
    if (store_ == nullptr) return answers_.reply(requester, wire::append_status_reply, status_());
    if (recorder_ && waiting_.size() < history_queries_max) recorder_->skip_all(replica_.machine);
    ask({requester}, EraseBefore{Revision{replica_.machine.revision().value + 1}});
}

void DiskHistory::on_request(NodeId from, const wire::HistoryRequest& request) {
    if (store_ == nullptr || waiting_.size() >= history_queries_max) {
        peers_.send(from, wire::HistoryPiece{.id = request.id}, Lane::bulk);
        return;
    }
    if (recorder_ && is_trusted_ && request.missing.end > recorder_->submitted().revision) flush();
    ask({.peer = from}, request);
}

void DiskHistory::on_piece(Instant now, NodeId from, wire::HistoryPiece piece) {
    ask_for_self(copier_.on_piece(now, from, std::move(piece)));
}

void DiskHistory::turn(Instant now, bool is_trusted, bool has_caught_up) {
    if (store_ == nullptr) return;
    is_trusted_ = is_trusted;
    if (is_trusted) pass_on_erasures();
    if (!waiting_.empty()) {
        for (HistoryAnswer& each : store_->take_answers()) {
            answer(now, waiting_.front(), std::move(each));
            waiting_.pop_front();
        }
    }
    deadline_ = never;
    if (!recorder_ || !is_trusted) return;
    // The store then knows at once which times are missing.
    if (!std::exchange(had_caught_up_, has_caught_up) && has_caught_up) flush();
    recorder_->turn(now, replica_.machine, erasures_passed_on_ != replica_.machine.privacy().erasures.count);
    pass_on_erasures();
    deadline_ = recorder_->deadline();
    if (!has_caught_up || replica_.machine.level() < machine::level_shared_history) return;
    ask_for_self(copier_.turn(now, store_->losses(), *erasures_passed_on_));
    deadline_ = std::min(deadline_, copier_.deadline());
}

std::uint64_t DiskHistory::files_to_erase() const {
    return store_ == nullptr ? 0 : store_->files_to_erase(replica_.machine.privacy().erasures.count);
}

// An erasure closes the newest file, which would cut a revision in two.
void DiskHistory::pass_on_erasures() {
    if (recorder_ && recorder_->submitted().offset != 0) return;
    const machine::Erasures& erasures = replica_.machine.privacy().erasures;
    if (std::exchange(erasures_passed_on_, erasures.count) != erasures.count) store_->erase(erasures);
}

void DiskHistory::flush() {
    if (recorder_) recorder_->flush(replica_.machine);
}

void DiskHistory::make_durable(Revision through) {
    if (through < durable_end_ || syncing_end_) return;
    if (recorder_->submitted().revision <= through) flush();
    if (recorder_->submitted().revision <= through) return;
    syncing_end_ = recorder_->submitted().revision;
    ask_for_self(SyncFiles{});
}

Result<void> DiskHistory::check_permission(const Waiting& waiting) const {
    if (!waiting.requester.by) return {};
    return restrictions_.check_both([&](const machine::Auth& auth) {
        return machine::check_access(auth, waiting.requester.by, Access::read, waiting.keys.view());
    });
}

// Returns a gap, if the request begins with revisions that are withheld from its caller, or erased for all
// keys.
std::optional<wire::DiskHistoryReply> DiskHistory::forbidden_part(const Waiting& waiting,
                                                                  Revision last) const {
    const machine::Privacy& privacy = replica_.machine.privacy();
    const Revision withheld = machine::withheld_through(privacy.grants, replica_.machine.auth(),
                                                        waiting.requester.by, waiting.keys.view());
    const Revision through = std::max(withheld, privacy.erasures.through_of_all_keys());
    if (!through || waiting.from > through) return std::nullopt;
    return wire::DiskHistoryReply{.next = Revision{std::min(through, last).value + 1},
                                  .is_gap = true,
                                  .is_withheld = waiting.from <= withheld};
}

wire::DiskHistoryReply DiskHistory::without_erased(const Waiting& waiting,
                                                   wire::DiskHistoryReply reply) const {
    const machine::Erasures& erasures = replica_.machine.privacy().erasures;
    std::erase_if(reply.events, [&](const WatchEvent& event) {
        return erasures.erases(event.kv.key, event.kv.mod_revision);
    });
    for (const auto& [keys, through] : erasures.list) {
        if (through < waiting.from || !keys.span().view().overlaps(waiting.keys.view())) continue;
        if (waiting.reads >= machine::level_shared_history) {
            reply.erased.push_back(keys);
        } else {
            reply.unrecorded_prefixes.push_back(keys.key);
        }
    }
    return reply;
}

// The copier and make_durable() each have one query at a time, so those are beyond the limit.
void DiskHistory::ask_for_self(std::optional<HistoryQuery> query) {
    if (!query) return;
    waiting_.emplace_back();
    store_->ask(std::move(*query));
}

void DiskHistory::ask(Waiting waiting, HistoryQuery query) {
    if (waiting_.size() >= history_queries_max)
        return answers_.overloaded(waiting.requester, "too many reads wait for the history on disk");
    waiting_.push_back(std::move(waiting));
    store_->ask(std::move(query));
}

void DiskHistory::answer(Instant now, const Waiting& waiting, HistoryAnswer answer) {
    const Requester& requester = waiting.requester;
    if (!answer) return answers_.error(requester, answer.error());
    const Overloaded send{
        [&](wire::DiskHistoryReply& stored) {
            if (const Result<void> allowed = check_permission(waiting); !allowed)
                return answers_.error(requester, allowed.error());
            const wire::DiskHistoryReply reply = without_erased(waiting, std::move(stored));
            answers_.large_reply(requester, reply_bytes_of(reply), wire::append_disk_history_reply, reply);
        },
        [&](const std::vector<wire::TimeSpan>& spans) {
            answers_.large_reply(requester, spans.size() * sizeof(wire::RevisionSpan),
                                 wire::append_timeline_reply, timeline_of(waiting, spans));
        },
        [&](std::monostate /*erased*/) { answers_.reply(requester, wire::append_status_reply, status_()); },
        [&](wire::HistoryPiece& piece) { peers_.send(waiting.peer, std::move(piece), Lane::bulk); },
        [&](const std::vector<wire::MissingHistory>& missing) { copier_.on_missing(now, missing); },
        [&](SyncFiles) { durable_end_ = std::exchange(syncing_end_, {}); },
        [&](PieceOutcome outcome) { copier_.on_stored(now, outcome); }};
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
        // If the clock was behind before a step, the revision is later than its record says.
        const std::chrono::milliseconds step = spans.size() > 1 ? spans[1].step : waiting.step;
        if (!is_known || first.end + step > *waiting.time) return {};
        return {.spans = {{first.last, now - first.begin, now - first.end}}};
    }
    wire::Timeline timeline{
        .spans = {{Revision{first.first.value - 1}, now - first.begin, now - first.begin}}};
    for (const wire::TimeSpan& span : spans)
        timeline.spans.push_back({span.last, now - span.begin, now - span.end});
    return timeline;
}

}  // namespace kvbus::node
