// The stages that a call passes, one at a time.
#include <list>

#include <gtest/gtest.h>

#include "etcd/admission/admission.h"

namespace kvbus::etcd::admission {
namespace {

using namespace std::chrono_literals;

constexpr std::size_t mib = 1 << 20;
constexpr Ticket::Route put{.kind = Kind::write}, range{.has_large_reply = true};
constexpr Ticket::Route stream{.kind = Kind::stream, .is_unary = false};

class Tickets : public ::testing::Test {
  protected:
    // Runs its request as soon as it may. An unfinished message only asks for its turn.
    struct Call {
        Call(Tickets& test, const std::shared_ptr<Account>& account, Ticket::Route route, std::size_t size,
             bool is_whole)
            : bytes(size),
              is_complete(is_whole),
              ticket(test.admission_, account, route, test.now_, [this] { advance(); }) {
            advance();
        }
        void advance() {
            if (has_run || !ticket.may_upload(bytes) || !is_complete || !ticket.may_run(bytes)) return;
            ticket.note_running();
            has_run = true;
        }

        std::size_t bytes;
        bool is_complete, has_run = false;
        Ticket ticket;
    };

    Tickets() {
        quotas_.request_bytes.set_capacity(16 * mib);
        quotas_.waiting_bytes.set_capacity(4 * mib);
        admission_.set_credit({.writes = mib, .reads = mib, .uploads = 2 * mib, .json_calls = 2});
    }

    void TearDown() override {
        calls_.clear();
        for (const Lane* lane : std::initializer_list<const Lane*>{
                 &admission_.lane(Kind::write), &admission_.lane(Kind::read), &admission_.lane(Kind::stream),
                 &admission_.uploads(), &admission_.json_calls(), &account_->writes.uploads,
                 &account_->others.uploads, &account_->writes.reads, &account_->others.reads,
                 &account_->large_reads})
            EXPECT_EQ(lane->used().calls + lane->used().cost + lane->waiting(), 0U);
        for (const Backlog& backlog : {account_->writes.backlog, account_->others.backlog})
            EXPECT_EQ(backlog.open + backlog.waiting + backlog.queued + backlog.queued_cost, 0U);
        EXPECT_EQ(quotas_.request_bytes.used() + quotas_.waiting_bytes.used() + quotas_.waiting_calls.used(),
                  0U);
        EXPECT_FALSE(admission_.holds_back(*account_));
    }

    Call& begin(Ticket::Route route, std::size_t bytes = 100, bool is_complete = true) {
        Call& call = calls_.emplace_back(*this, account_, route, bytes, is_complete);
        serve();
        return call;
    }
    void serve() {
        do {
            admission_.serve();
            admission_.serve_calls(UINT64_MAX);
        } while (admission_.is_due());
    }
    void pass_time(Duration time) {
        for (const Instant end = now_ + time; now_ <= end; now_ += 250ms) {
            admission_.tick(now_);
            for (Call& call : calls_)
                EXPECT_FALSE(call.ticket.has_stalled(now_));
            serve();
        }
    }
    void connect_anew() {
        account_ = std::make_shared<Account>();
        account_->flow.id = calls_.size();
    }
    [[nodiscard]] std::size_t running() const {
        return static_cast<std::size_t>(std::ranges::count(calls_, true, &Call::has_run));
    }

    Instant now_{1h};
    Quotas quotas_;
    Admission admission_{quotas_, 7s};
    std::shared_ptr<Account> account_ = std::make_shared<Account>();
    std::list<Call> calls_;
};

TEST_F(Tickets, WritesWaitForTheNodesCreditAndDelayNoReadOrStream) {
    Call& first = begin(put, mib);
    Call& second = begin(put);
    EXPECT_TRUE(first.has_run && !second.has_run);
    EXPECT_TRUE(begin(range).has_run && begin(stream).has_run);
    first.ticket.release();
    serve();
    EXPECT_TRUE(second.has_run);
}

TEST_F(Tickets, EachLaneGetsItsOwnCreditUpToItsBound) {
    const auto limits_for = [&](const Admission::Credit& credit) {
        admission_.set_credit(credit);
        return std::vector<std::uint64_t>{
            admission_.lane(Kind::write).limit.cost, admission_.lane(Kind::read).limit.cost,
            admission_.lane(Kind::stream).limit.cost, admission_.uploads().limit.cost,
            admission_.json_calls().limit.calls};
    };
    EXPECT_EQ(limits_for({1, 2, 3, 4}), (std::vector<std::uint64_t>{1, 2, 6 * mib, 3, 4}));
    EXPECT_EQ(limits_for({99 * mib, 99 * mib, 3, 4}),
              (std::vector<std::uint64_t>{32 * mib, 6 * mib, 6 * mib, 3, 4}));
}

TEST_F(Tickets, OnlyAServedWritePostponesTheStallOfWaitingWrites) {
    for (const Ticket::Route served : {put, range, stream}) {
        calls_.clear();
        Call& other = begin(served);
        begin(put, mib);
        Call& waiting = begin(put);
        ASSERT_TRUE(other.has_run && !waiting.has_run);
        pass_time(5s);
        other.ticket.note_served();
        admission_.tick(now_);
        now_ += 5s;
        EXPECT_EQ(waiting.ticket.has_stalled(now_), served.kind != Kind::write);
        now_ += 3s;
        EXPECT_TRUE(waiting.ticket.has_stalled(now_));
    }
}

TEST_F(Tickets, AnAbandonedCallKeepsItsCreditUntilTheNodeHasAnswered) {
    begin(put, mib).ticket.stop_waiting();
    Call& left = begin(put);
    Call& next = begin(put);
    left.ticket.stop_waiting();
    EXPECT_EQ(admission_.lane(Kind::write).waiting(), 1U);
    EXPECT_FALSE(next.has_run);
    calls_.pop_front();
    serve();
    EXPECT_TRUE(next.has_run && !left.has_run);
}

TEST_F(Tickets, AConnectionIsHeldBackWhileOneOfItsUploadsWaits) {
    begin(put, mib);
    EXPECT_TRUE(begin(put, mib).ticket.has_upload_turn() && begin(put, mib).ticket.has_upload_turn());
    EXPECT_FALSE(admission_.holds_back(*account_));
    EXPECT_FALSE(begin(put, mib).ticket.has_upload_turn());
    EXPECT_TRUE(admission_.holds_back(*account_));
    EXPECT_TRUE(begin(range, light_connection_bytes).has_run) << "it need not wait behind the writes";
    EXPECT_FALSE(begin(put, 5000).ticket.has_upload_turn());

    pass_time(3s);
    EXPECT_TRUE(admission_.holds_back(*account_))
        << "complete writes keep their turns, since they keep their memory";
}

TEST_F(Tickets, AllConnectionsAreHeldBackWhileOneWaitsForTheSharedMemory) {
    for (int count = 0; count < 2; ++count)
        begin(put, 2 * mib, false);
    connect_anew();
    EXPECT_TRUE(admission_.holds_back(*account_));
    EXPECT_TRUE(begin(put, light_connection_bytes).has_run);
    EXPECT_FALSE(begin(put, light_connection_bytes + 1).has_run);
}

TEST_F(Tickets, WaitingTransactionsLeaveTheReadsOfTheirConnectionAlone) {
    begin(put, mib);
    for (std::size_t count = 0; count < 2 * initial_reads; ++count)
        EXPECT_FALSE(begin({.kind = Kind::write, .has_large_reply = true}).has_run);
    EXPECT_TRUE(begin(range).has_run);
}

TEST_F(Tickets, OneSlowSenderDoesNotMakeABurstLookLikeABacklog) {
    begin(put, mib, false);
    for (int count = 0; count < 20; ++count, now_ += 200ms) {
        ASSERT_EQ(admission_.judge(now_, *account_, Kind::write, 1s), std::nullopt);
        begin(put).ticket.note_served();
        calls_.pop_back();
    }
    for (int count = 0; count < 100; ++count) {
        ASSERT_EQ(admission_.judge(now_, *account_, Kind::write, 1s), std::nullopt);
        calls_.emplace_back(*this, account_, put, 100, true);
    }
}

TEST_F(Tickets, ASaturatedThreadLetsNoLongQueueGrow) {
    Backlog& backlog = account_->writes.backlog;
    const auto grow_to = [&](std::size_t calls) {
        backlog.open = backlog.waiting = backlog.queued = calls;
        for (std::size_t served = 0; served < 256; ++served)  // about a call in a millisecond
            backlog.note_served();
        return admission_.judge(now_ += rate_period / 4, *account_, Kind::write, 5s);
    };
    for (std::size_t calls = 1000; calls <= 2500; calls += 500)
        EXPECT_EQ(grow_to(calls), std::nullopt);
    admission_.tick(now_, saturated_permille);
    EXPECT_EQ(grow_to(2500), std::nullopt) << "callers that wait for their replies stay at their peak";
    for (int period = 0; period < 5; ++period)
        EXPECT_EQ(grow_to(3000), Refusal::backlog);
    EXPECT_EQ(grow_to(150), Refusal::overload);
    admission_.tick(now_, saturated_permille - 1);
    EXPECT_EQ(grow_to(150), std::nullopt);
    grow_to(0);
}

// The calls of a connection complete in every second iteration of 300 ms, while 1,000 arrive in each.
TEST(AdmissionBacklog, ASaturatedThreadNeedsNoSteadyRate) {
    const auto first_refused_iteration = [](bool is_saturated, std::size_t burst) {
        Backlog backlog;
        int iteration = 0;
        for (Instant now{1h}; iteration < 10; ++iteration, now += 300ms) {
            for (std::size_t served = 0; served < (iteration % 2 == 1 ? burst : 0); ++served)
                backlog.note_served();
            backlog.open = backlog.waiting = backlog.queued += 1000;
            if (backlog.judge(now, 5s, {1s, 100ms, is_saturated}, SIZE_MAX)) break;
        }
        return iteration;
    };
    EXPECT_EQ(first_refused_iteration(true, 500), 3);
    EXPECT_GT(first_refused_iteration(false, 500), 3);
    EXPECT_GT(first_refused_iteration(true, 10), 3) << "a few calls say nothing of a rate";
}

TEST(AdmissionBacklog, AtTheLimitOfStreamsOnlyACallThatLacksTimeIsRefused) {
    Backlog backlog;
    backlog.open = backlog.waiting = backlog.queued = 99;
    Instant now{1h};
    for (int count = 0; count < 20; ++count, now += 200ms) {
        backlog.note_served();
        EXPECT_EQ(backlog.judge(now, 60s, {7s, 1s}, 100), std::nullopt);
    }
    EXPECT_EQ(backlog.judge(now, 10s, {7s, 1s}, 101), std::nullopt);
    EXPECT_EQ(backlog.judge(now, 10s, {7s, 1s}, 100), Refusal::backlog);
}

TEST(AdmissionBacklog, ALaterBacklogMayBeLongerThanAnEarlierOne) {
    Backlog backlog;
    Instant now{1h};
    const auto judge_after_serving = [&](std::size_t served, std::size_t calls) {
        backlog.open = backlog.waiting = backlog.queued = calls;
        for (; served > 0; --served)
            backlog.note_served();
        return backlog.judge(now += rate_period, 60s, {7s, 1s}, SIZE_MAX);
    };
    for (const std::size_t served : {10, 10, 10, 100, 100})
        EXPECT_EQ(judge_after_serving(served, 100), std::nullopt);
    EXPECT_EQ(judge_after_serving(100, 1000), std::nullopt);
    EXPECT_EQ(judge_after_serving(100, 1200), Refusal::backlog);
}

TEST_F(Tickets, AConnectionStaysHeldBackUntilItIsNearlyIdleAndMemoryIsAmple) {
    quotas_.request_bytes.set_capacity(100 * mib);
    Call& call = begin(stream, 100, false);
    for (const auto& [bytes, is_held_back] :
         {std::pair{mib, false}, {9 * mib, true}, {mib, true}, {100, false}}) {
        EXPECT_TRUE(call.ticket.note_buffered(bytes));
        EXPECT_EQ(admission_.holds_back(*account_), is_held_back) << bytes;
    }
    Quota::Charge others(quotas_.request_bytes);
    others.set(26 * mib);
    EXPECT_TRUE(admission_.holds_back(*account_));
}

TEST_F(Tickets, TheLanesShareTheCallsThatLocksLeave) {
    Quota::Charge locks(quotas_.waiting_calls);
    locks.set(node_calls_max - 6);
    admission_.set_credit({.writes = mib, .reads = mib});
    for (int count = 0; count < 5; ++count)
        begin(put);
    EXPECT_EQ(running(), 2U);
}

TEST_F(Tickets, ABatchEndsAtItsCostAndANewcomerOvertakesTheRest) {
    for (int count = 0; count < 100; ++count)
        calls_.emplace_back(*this, account_, put, 0, true);
    admission_.serve_calls(3 * request_overhead_cost);
    EXPECT_EQ(running(), 3U);
    connect_anew();
    const Call& newcomer = calls_.emplace_back(*this, account_, put, 0, true);
    admission_.serve_calls(20 * request_overhead_cost);
    EXPECT_TRUE(newcomer.has_run);
}

TEST_F(Tickets, DecodedAndKeptBytesCount) {
    Call& txn = begin(put);
    txn.ticket.note_decoded(mib);
    EXPECT_FALSE(begin(put).has_run);
    Call& observer = begin(stream);
    EXPECT_TRUE(observer.ticket.note_kept(mib));
    EXPECT_FALSE(observer.ticket.note_kept(15 * mib));
    EXPECT_TRUE(observer.ticket.note_kept(14 * mib)) << "it has shrunk";
}

TEST_F(Tickets, ASlowUploadDelaysOtherConnectionsForOneTurn) {
    for (int count = 0; count < 10; ++count)
        begin(put, 2 * mib, false);
    pass_time(10s);
    EXPECT_EQ(std::ranges::count_if(calls_, [](const Call& call) { return call.ticket.has_upload_turn(); }),
              connection_upload_bytes / (2 * mib));
    connect_anew();
    begin(put, 2 * mib, false);
    connect_anew();
    Call& other = begin(put, mib);
    EXPECT_FALSE(other.has_run);
    pass_time(upload_turn_max);
    EXPECT_TRUE(other.has_run);
}

TEST_F(Tickets, AMessageOfUnknownSizeReturnsWhatItDoesNotNeed) {
    Call& call = begin(put, 3 * mib, false);
    EXPECT_FALSE(admission_.uploads().has_credit());
    EXPECT_TRUE(call.ticket.may_upload(5000));
    EXPECT_EQ(admission_.uploads().used().cost, 5000U);
    EXPECT_EQ(account_->writes.uploads.used().cost, 5000U);
}

TEST_F(Tickets, ReadsInFlightFollowTheSizeOfTheirReplies) {
    for (int count = 0; count < 100; ++count)
        begin(range);
    const auto answer_first = [&](std::size_t bytes) {
        calls_.front().ticket.note_reply(bytes);
        calls_.pop_front();
        serve();
    };
    EXPECT_EQ(running(), initial_reads);
    for (int count = 0; count < 10; ++count)
        answer_first(100);
    EXPECT_EQ(running(), initial_reads + 10);
    for (int count = 0; count < 20; ++count)
        answer_first(2 * mib);
    EXPECT_EQ(running(), initial_reads);
}

TEST_F(Tickets, RepliesInPagesHaveALimitOfTheirOwn) {
    for (std::size_t count = 0; count < initial_reads; ++count)
        EXPECT_TRUE(begin(range).ticket.may_read_in_pages());
    Call& last = begin(range);
    EXPECT_FALSE(last.ticket.may_read_in_pages());
    EXPECT_TRUE(begin(range).has_run);
    calls_.pop_front();
    serve();
    EXPECT_FALSE(last.ticket.is_waiting());
}

TEST_F(Tickets, JsonCallsShareALimit) {
    for (int count = 0; count < 3; ++count) {
        connect_anew();
        begin({.is_json = true});
    }
    EXPECT_EQ(running(), 2U);
    EXPECT_TRUE(begin(range).has_run);
    calls_.pop_front();
    serve();
    EXPECT_EQ(running(), 3U);
}

TEST_F(Tickets, AStreamReturnsATurnThatItCannotUse) {
    Lane& lane = admission_.lane(Kind::stream);
    lane.take(read_bytes_max);
    Call& congested = begin(stream);
    congested.is_complete = false;
    lane.give_back(read_bytes_max);
    serve();
    EXPECT_EQ(lane.used().calls + lane.waiting(), 0U);
}

TEST_F(Tickets, AWaitForALockReturnsTheCreditAndHasItsOwnQuota) {
    for (int count = 0; count < 3; ++count)
        EXPECT_TRUE(begin({}, mib).ticket.begin_wait(1, mib));
    EXPECT_EQ(admission_.lane(Kind::read).used().calls, 0U);
    EXPECT_FALSE(begin({}, mib).ticket.begin_wait(1, mib));
    EXPECT_TRUE(begin({}).ticket.begin_wait(1, free_waiting_bytes));
    EXPECT_EQ(quotas_.waiting_calls.used(), 4U);
}

TEST_F(Tickets, ShortMemoryRefusesOnlyWhatTakesMuchAndHasNoTurn) {
    Call& uploading = begin(put, 2 * mib, false);
    Call& waiting = begin(put, 2 * mib, false);
    Call& watch = begin(stream, 100, false);
    Quota::Charge others(quotas_.request_bytes);
    others.set(12 * mib);
    EXPECT_TRUE(uploading.ticket.note_buffered(mib));
    EXPECT_FALSE(waiting.ticket.note_buffered(5000));
    EXPECT_TRUE(waiting.ticket.note_buffered(5000)) << "it has not grown";
    EXPECT_TRUE(watch.ticket.note_buffered(light_stream_bytes));
    EXPECT_FALSE(watch.ticket.note_buffered(light_stream_bytes + 1));
    EXPECT_EQ(admission_.judge(now_, *account_, Kind::read, 5s), Refusal::request_memory);
    EXPECT_FALSE(uploading.ticket.note_buffered(2 * mib)) << "the reserve is for light connections";

    others.set(16 * mib);
    connect_anew();
    EXPECT_TRUE(begin(put, 5000, false).ticket.note_buffered(5000));
    EXPECT_EQ(admission_.judge(now_, *account_, Kind::write, 5s), std::nullopt);
}

}  // namespace
}  // namespace kvbus::etcd::admission
