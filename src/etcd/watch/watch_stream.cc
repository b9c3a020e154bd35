// One call of Watch, with any number of watches. Its requests are answered in their order. Consecutive
// watches start together, and any other request waits until they have started.
//
// A slow client's watch is stopped, and later restarted from its cursor. Its events wait in the MVCC history.
// So do those of all other watches while the stream carries a large revision.
#include <algorithm>
#include <deque>
#include <map>
#include <optional>
#include <utility>

#include "etcd/replies/layout.h"
#include "etcd/services/services.h"
#include "etcd/services/translation.h"
#include "etcd/watch/large_revision.h"
#include "etcd/watch/start_queue.h"
#include "wire/watch_limit.h"

namespace kvbus::etcd {
namespace {

constexpr WatchId no_watch = -1;  // Refusals and stream-wide progress replies carry this id.
// Each resumed watch may bring a full batch, so few resume at once, and each batch that fits admits more.
constexpr int resumed_at_once = 4, resumed_per_batch = 2;
constexpr Duration last_notices_wait_max = std::chrono::seconds{1};
// Above this, a received batch is dropped and read again.
constexpr std::size_t unsent_events_max = 16 << 20;

class WatchStream final : public Handler {
  public:
    explicit WatchStream(Call& call)
        : call_(call), next_notices_(call_.gateway().now() + notice_interval()) {}

    void request(Message& message) override {
        auto& request = static_cast<pb::WatchRequest&>(message);
        if (!starting_.empty() && !can_join_starting(request)) {
            deferred_ = std::move(request);
            return;
        }
        if (request.has_create_request()) create(std::move(*request.mutable_create_request()));
        if (request.has_progress_request()) ask_for_progress();
        const WatchId id = request.cancel_request().watch_id();
        if (request.has_cancel_request() && watches_.contains(id)) cancel(id, {});
    }

    [[nodiscard]] bool is_ready() const override {
        return state_ == State::ready && !large_ && !deferred_ && !starting_.is_full();
    }

    void drained() override {
        if (large_) return large_->advance();
        resume(resumed_at_once, std::exchange(sent_bytes_, 0));
    }

    [[nodiscard]] std::size_t watches() const override { return watches_.size(); }

    void tick(Instant now) override {
        if (large_) large_->tick(now);
        resume(resumed_at_once);
        paused_count_.set(paused_.size());
        unsent_events_.set(large_ ? large_->events_left() : 0);
        if (stop_by_ != never && (now >= stop_by_ || !has_due_notices()))
            return call_.finish(errors::stopped);
        if (now < next_notices_) return;
        next_notices_ = now + notice_interval();
        for (auto& [id, watch] : watches_) {
            if (watch.notice == Notice::unneeded) {
                watch.notice = Notice::next_round;
            } else {
                schedule_notice(watch);
            }
        }
    }

    // A client resumes a watch from the last revision that it received, which may be compacted by now. One
    // that has not asked for progress may expect events in every reply, and gets none.
    [[nodiscard]] bool delay_stop() override {
        stop_by_ = call_.gateway().now() + last_notices_wait_max;
        for (auto& [id, watch] : watches_)
            schedule_notice(watch);
        return has_due_notices();
    }

  private:
    enum class State : std::uint8_t {
        ready,             // The stream takes the next request.
        reading_revision,  // A progress request waits for the store's revision.
        catching_up,       // The request waits until `behind_` more watches have reached `progress_`.
    };

    [[nodiscard]] Duration notice_interval() const { return call_.gateway().options.progress_interval; }

    void send(WatchId id, pb::WatchReply reply) {
        reply.set_watch_id(id);
        call_.output().complete(*reply.mutable_header());
        highest_revision_sent_ = std::max(highest_revision_sent_, revision_of(reply.header().revision()));
        if (large_) return after_large_.push_back(std::move(reply));
        call_.send(reply);
    }

    void send_events(WatchId id, const WatchCursor::Reply& events) {
        auto reply = reply_at<pb::WatchReply>(events.revision);
        reply.set_watch_id(id);
        reply.set_fragment(events.is_fragment);
        std::string scratch;
        call_.output().send_events(std::move(reply), events.concatenated(scratch));
        call_.gateway().shared.meter.sent_events += events.events.size();
        highest_revision_sent_ = std::max(highest_revision_sent_, events.revision);
    }

    // --- creating and canceling ---

    [[nodiscard]] std::optional<std::string_view> refusal_of(const pb::WatchCreate& request) const {
        if (const auto invalid = refusal_as_invalid(request)) return invalid;
        if (request.watch_id() != 0 && watches_.contains(request.watch_id()))
            return errors::duplicate_watch_id;
        return std::nullopt;
    }

    // Whatever is answered at once would overtake the answers of the starting watches.
    [[nodiscard]] bool can_join_starting(const pb::WatchRequest& request) const {
        const pb::WatchCreate& watch = request.create_request();
        if (!request.has_create_request() || refusal_of(watch)) return false;
        if (key_bytes_of(watch) >= wire::short_watch_bytes) return false;  // create() may refuse it.
        // A watch with a start revision may bring a full batch, as a resumed one does.
        return watch.start_revision() == 0 || starting_.size() < resumed_at_once;
    }

    void create(pb::WatchCreate request) {
        if (request.key().empty()) request.set_key(open_end());
        if (const auto refusal = refusal_of(request)) return refuse(*refusal);
        SharedState& shared = call_.gateway().shared;
        const std::size_t key_bytes = key_bytes_of(request);
        // A watch with short keys is admitted even beyond the limit.
        if (key_bytes > wire::short_watch_bytes &&
            shared.watch_key_bytes.used() + key_bytes > call_.gateway().shares.watch_keys) {
            call_.log().note_refusal(Refusal::streams);
            return refuse(cancel_reason_of(errors::too_many_requests));
        }
        WatchId id = request.watch_id();
        if (id == 0) {
            while (watches_.contains(next_id_))
                ++next_id_;
            id = next_id_++;
        }
        WatchEntry& watch = watches_.try_emplace(id, id, std::move(request), shared).first->second;
        starting_.add(id);
        try_from(watch, revision_of(watch.request.start_revision()));
    }

    void try_from(WatchEntry& watch, Revision from) {
        const bool is_new = watch.state == WatchState::starting;
        const RelayedWatch::Start how{.checks_token = is_new,
                                      .resumes = !is_new || watch.begins_at_compaction};
        const auto use = [this, &watch, from](const Result<FeedBatch>& batch) {
            if (watch.state != WatchState::starting) return take(watch, from, batch);
            take_while_starting(watch, from, batch);
        };
        const auto restart = [this, &watch, from] {
            if (watch.state != WatchState::starting) return pause(watch, paused_);
            try_from(watch, from);
        };
        watch.relay.start(call_, watch.request.key(), watch_options(watch.request, from), how, use, restart);
    }

    void take_while_starting(WatchEntry& watch, Revision from, const Result<FeedBatch>& batch) {
        if (batch) {
            take_first(watch, from, *batch);
        } else {
            take_refusal(watch, from, batch.error());
        }
        for (const StartQueue::Retry& retry : starting_.take_retries())
            try_from(watches_.at(retry.id), retry.from);
        take_next_requests();
    }

    // A request must also wait for a large revision, whose watch it may cancel.
    void take_next_requests() {
        if (deferred_ && starting_.empty() && !large_) {
            pb::WatchRequest next = *std::exchange(deferred_, std::nullopt);
            request(next);
        }
        call_.take_requests();
    }

    // A watch of a future revision begins now, and its cursor drops what is earlier.
    void take_first(WatchEntry& watch, Revision from, const FeedBatch& batch) {
        const Revision wanted = revision_of(watch.request.start_revision());
        Revision begun = from;
        // Without a requested revision, the batch shows where the node has begun.
        if (!begun) begun = batch.events.empty() ? batch.next : batch.events.front().kv.mod_revision;
        if (wanted && begun > wanted) return try_from(watch, wanted);  // The revision exists by now.
        // A node that is behind would deliver writes that were acknowledged before the watch began.
        if (!wanted && begun <= watch.sent_before)
            return try_from(watch, Revision{watch.sent_before.value + 1});
        if (!starting_.take_turn(watch.id, from)) return watch.relay.stop();
        confirm(
            watch, begun,
            std::max(watch.sent_before, from && wanted ? batch.header.revision : Revision{begun.value - 1}));
        advance(watch, batch);
    }

    void take_refusal(WatchEntry& watch, Revision from, const Error& error) {
        const Revision wanted = revision_of(watch.request.start_revision());
        const bool is_compacted = error.code == Code::compacted;
        if (error.code == Code::future_revision) watch.note_future(from);
        if (error.code == Code::future_revision || (is_compacted && !wanted)) return try_from(watch, {});
        // etcd lets a watch begin at the compacted revision itself.
        if (is_compacted && error.first_revision == wanted.value + 1 &&
            !std::exchange(watch.begins_at_compaction, true))
            return try_from(watch, wanted);
        if (!starting_.take_turn(watch.id, from)) return watch.relay.stop();
        if (is_compacted) {
            confirm(watch, wanted, call_.gateway().cluster.header().revision);
            return cancel_as_compacted(watch, error);
        }
        watches_.erase(watch.id);
        refuse(cancel_reason_of(call_.caller().note_refusal(status_of(error))));
    }

    void confirm(WatchEntry& watch, Revision next, Revision present) {
        transition(watch.state, WatchState::starting, WatchState::running);
        watch.cursor.emplace(watch.request, next, present, !call_.is_grpc());
        auto reply = reply_at<pb::WatchReply>(present);
        reply.set_created(true);
        send(watch.id, std::move(reply));
    }

    void refuse(std::string_view reason) {
        pb::WatchReply reply;
        reply.set_created(true);
        reply.set_canceled(true);
        reply.set_cancel_reason(std::string(reason));
        send(no_watch, std::move(reply));
    }

    void cancel(WatchId id, pb::WatchReply reply) {
        watches_.erase(id);
        reply.set_canceled(true);
        send(id, std::move(reply));
    }

    // Clients may resume at the reported revision, so it is never the one that has just failed.
    void cancel_as_compacted(const WatchEntry& watch, const Error& error) {
        pb::WatchReply reply;
        reply.set_compact_revision(
            signed_of(Revision{std::max(error.first_revision - 1, watch.cursor->next().value + 1)}));
        cancel(watch.id, std::move(reply));
    }

    // --- events ---

    void pause(WatchEntry& watch, std::deque<WatchId>& queue) {
        transition(watch.state, WatchState::running, WatchState::paused);
        watch.relay.stop();
        watch.reserved.reset();
        watch.cursor->discard_partial_revision();
        queue.push_back(watch.id);
    }

    // While memory is exhausted, a client gets only as much as it has just read.
    void resume(int count, std::size_t read_bytes = 0) {
        Quota& unsent = call_.gateway().shared.unsent_bytes;
        for (; count > 0 && !paused_.empty() && !large_ && !call_.output().is_congested();
             paused_.pop_front()) {
            const auto found = watches_.find(paused_.front());
            if (found == watches_.end() || found->second.state != WatchState::paused) continue;
            WatchEntry& watch = found->second;
            if (watch.cursor->measured() != nullptr) {
                begin_large(watch);
                continue;
            }
            if (unsent.is_exhausted() && watch.batch_bytes > std::exchange(read_bytes, 0)) return;
            watch.reserved.emplace(unsent).set(watch.batch_bytes);
            transition(watch.state, WatchState::paused, WatchState::running);
            try_from(watch, watch.cursor->next());
            --count;
        }
    }

    void take(WatchEntry& watch, Revision from, const Result<FeedBatch>& batch) {
        // Probes advance the cursor but not the feed, so only a refusal of the cursor itself is final.
        if (!batch && batch.error().code == Code::compacted && watch.cursor->next() > from) {
            pause(watch, paused_);
            return resume(1);
        }
        const bool was_behind = is_behind(watch);
        if (batch) {
            advance(watch, *batch);
        } else {
            end(watch, batch.error());  // May destroy the watch.
        }
        resume(resumed_per_batch);
        if (!was_behind) return;
        if (batch && is_behind(watch)) return probe_progress(watch);
        count_down();
    }

    [[nodiscard]] bool has_capacity_for(std::size_t bytes, std::size_t reserved) const {
        const Quota& unsent = call_.gateway().shared.unsent_bytes;
        const std::size_t unsent_max = unsent.is_scarce() ? stream_unsent_max : unsent_events_max;
        if (large_ || (call_.output().is_congested() && call_.output().unsent_on_connection() > unsent_max))
            return false;
        return !unsent.is_exhausted() || bytes <= reserved + call_.output().piece_bytes();
    }

    void advance(WatchEntry& watch, const FeedBatch& batch) {
        const std::size_t reserved = watch.reserved ? watch.reserved->amount() : 0;
        watch.reserved.reset();
        watch.batch_bytes = 0;
        for (const EncodedEvent& event : batch.encoded_events())
            watch.batch_bytes += event.field.size();
        if (!batch.events.empty() && !watch.cursor->is_measuring() &&
            !has_capacity_for(watch.batch_bytes, reserved))
            return pause(watch, paused_);
        if (!batch.events.empty()) sent_bytes_ = watch.batch_bytes;
        const Revision first = revision_of(watch.request.start_revision());
        std::optional<std::vector<EncodedEvent>> own_encoding;
        if (watch.begins_at_compaction && watch.cursor->next() <= first)
            own_encoding = encode_events(without_previous_at(first, batch.events));
        const WatchCursor::Step step = watch.cursor->advance(
            own_encoding ? *own_encoding : batch.encoded_events(), batch.next, progress_);
        for (const WatchCursor::Reply& reply : step.replies)
            send_events(watch.id, reply);
        if (step.replies.empty()) {
            send_notice(watch);
        } else {
            watch.notice = Notice::unneeded;
        }
        if (step.was_cut) return pause(watch, beyond_progress_);
        if (watch.cursor->measured() != nullptr || (!step.replies.empty() && call_.output().is_congested()))
            pause(watch, paused_);
    }

    // The watch stays paused meanwhile, but in no queue.
    void begin_large(WatchEntry& watch) {
        const Revision revision = watch.cursor->next();
        if (progress_ && revision > progress_) return beyond_progress_.push_back(watch.id);
        WatchOptions options = watch_options(watch.request, revision);
        if (watch.begins_at_compaction && signed_of(revision) == watch.request.start_revision())
            options.prev_kv = false;
        auto head = reply_at<pb::WatchReply>(revision);
        head.set_watch_id(watch.id);
        highest_revision_sent_ = std::max(highest_revision_sent_, revision);
        large_ = std::make_unique<LargeRevision>(
            call_, watch.request.key(), options, std::move(head), *watch.cursor->measured(),
            [this, &watch](const std::optional<Error>& failure) { end_large(watch, failure); });
        large_->advance();
    }

    // No message can follow one that is cut short, so the stream ends, and its client resumes.
    void end_large(WatchEntry& watch, const std::optional<Error>& failure) {
        if (failure && large_->has_begun())
            return call_.finish(
                {GrpcCode::unavailable, "kvbus: a large revision is cut short: " + failure->message});
        large_.reset();
        for (pb::WatchReply& reply : std::exchange(after_large_, {}))
            call_.send(reply);
        const bool was_behind = is_behind(watch);
        if (!failure) {
            watch.cursor->skip_measured();
            watch.notice = Notice::unneeded;
            paused_.push_back(watch.id);
        }
        const bool has_arrived = was_behind && (failure || !is_behind(watch));
        if (failure) end(watch, *failure);
        if (has_arrived) count_down();
        resume(resumed_at_once);
        take_next_requests();
    }

    // When a stream is unavailable, clients log in again and resume its watches. An anonymous one loses its
    // permission when authentication is enabled.
    void end(const WatchEntry& watch, const Error& error) {
        if (error.code == Code::compacted) return cancel_as_compacted(watch, error);
        call_.caller().note_refusal(status_of(error));
        const bool is_denied = error.code == Code::permission_denied;
        if (is_denied && call_.caller().is_anonymous())
            return call_.finish({GrpcCode::unavailable, "kvbus: authentication is enabled now; log in"});
        if (!is_denied && !wire::is_watch_limit(error) && error.code != Code::too_large)
            return call_.finish({GrpcCode::unavailable, "kvbus: " + error.message});
        pb::WatchReply reply;
        reply.set_cancel_reason(
            cancel_reason_of(error.code == Code::too_large ? Status(reply_too_large) : status_of(error)));
        cancel(watch.id, std::move(reply));
    }

    // --- progress ---

    // If the probe finds events or a compaction, the watch itself receives them within seconds.
    void probe_progress(WatchEntry& watch) {
        if (watch.state != WatchState::running || watch.probe.runs() || watch.cursor->is_within_revision())
            return;
        WatchOptions options = watch_options(watch.request, watch.cursor->next());
        options.keys_only = true;
        auto use = [this, &watch, from = options.revision](const Result<FeedBatch>& found) {
            watch.probe.stop();
            const bool was_behind = is_behind(watch), is_quiet = found && found->events.empty();
            if (is_quiet) {
                watch.cursor->skip_to(found->next);
                send_notice(watch);
            }
            if (was_behind && !is_behind(watch)) return count_down();
            if (was_behind && (is_quiet || watch.cursor->next() > from)) probe_progress(watch);
        };
        watch.probe.start(call_, watch.request.key(), options, {}, use);
    }

    void schedule_notice(WatchEntry& watch) {
        if (!watch.request.progress_notify() || watch.state == WatchState::starting) return;
        watch.notice = Notice::due;
        probe_progress(watch);
    }

    void send_notice(WatchEntry& watch) {
        const Revision reached{watch.cursor->next().value - 1};
        const bool has_begun = signed_of(reached) + 1 >= watch.request.start_revision();
        if (watch.notice != Notice::due || !has_begun || progress_ || call_.output().is_congested()) return;
        watch.notice = Notice::next_round;
        send(watch.id, reply_at<pb::WatchReply>(reached));
    }

    [[nodiscard]] bool has_due_notices() const {
        return std::ranges::any_of(watches_,
                                   [](const auto& each) { return each.second.notice == Notice::due; });
    }

    [[nodiscard]] bool is_behind(const WatchEntry& watch) const {
        return progress_ && watch.cursor->next() <= progress_;
    }

    // The answer names a revision when all watches have sent everything up to it, and nothing later.
    void ask_for_progress() {
        if (watches_.empty()) return send(no_watch, {});
        transition(state_, State::ready, State::reading_revision);
        const std::string& key = watches_.begin()->second.request.key();
        call_.client().get_async(key,
                                 {.serializable = !call_.gateway().cluster.has_leader(), .count_only = true},
                                 call_.on_result([this](Result<GetResult>& now) {
                                     catch_up_to(now ? now->header.revision : Revision{});
                                 }));
    }

    void catch_up_to(Revision revision) {
        transition(state_, State::reading_revision, State::catching_up);
        progress_ = std::max(highest_revision_sent_, revision);
        behind_ = 1;  // The count_down() below removes this count.
        for (auto& [id, watch] : watches_) {
            if (!is_behind(watch)) continue;
            ++behind_;
            probe_progress(watch);
        }
        count_down();
    }

    void count_down() {
        KV_CHECK(state_ == State::catching_up && behind_ > 0);
        if (--behind_ > 0) return;
        // After a reconnect, a client would resume a watch of a later revision from this one.
        const Revision reached = std::exchange(progress_, {});
        const auto has_begun = [&](const auto& each) {
            return each.second.request.start_revision() <= signed_of(reached) + 1;
        };
        if (std::ranges::all_of(watches_, has_begun)) send(no_watch, reply_at<pb::WatchReply>(reached));
        transition(state_, State::catching_up, State::ready);
        for (const WatchId id : std::exchange(beyond_progress_, {}))
            paused_.push_back(id);
        resume(resumed_at_once);
        call_.take_requests();
    }

    Call& call_;
    Quota::Charge paused_count_{call_.gateway().shared.paused_watches};  // as of the last tick
    Quota::Charge unsent_events_{call_.gateway().shared.unsent_events};  // the same
    State state_ = State::ready;
    std::map<WatchId, WatchEntry> watches_;
    StartQueue starting_;
    std::optional<pb::WatchRequest> deferred_;  // the next request, until `starting_` is empty
    std::deque<WatchId> paused_;                // Watches that resume when the client has read.
    std::deque<WatchId> beyond_progress_;       // Watches that resume after the progress reply.
    std::unique_ptr<LargeRevision> large_;
    std::vector<pb::WatchReply> after_large_;  // Replies without events that wait until `large_` ends.
    std::size_t sent_bytes_ = 0;               // Size of the latest batch, until the client has read it.
    WatchId next_id_ = 0;
    Instant next_notices_;
    Instant stop_by_ = never;
    Revision highest_revision_sent_;
    Revision progress_;       // Revision of the pending progress reply; 0 unless `catching_up`.
    std::size_t behind_ = 0;  // Number of watches that have not reached `progress_`.
};

}  // namespace

std::unique_ptr<Handler> open_watch(Call& call) {
    return std::make_unique<WatchStream>(call);
}

}  // namespace kvbus::etcd
