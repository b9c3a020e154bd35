// Many idle watches cost one request for each connection, and still notice a node that fails.
#include "unit/client/session_fixture.h"

namespace kvbus::client {
namespace {

using testing::SizeIs;

class SessionHolds : public SessionTest {
  protected:
    static constexpr std::size_t watches = 20;

    SessionHolds() {
        leader = 1;
        start_connected();
        for (std::size_t i = 0; i < watches; ++i)
            submit(wire::WatchRequest{.key = "k", .from = Revision{7}, .resumes = true, .may_be_held = true},
                   60s);
        first = sent_to(1);
    }
    void answer_hold(const wire::Request& request, bool goes_on) {
        ASSERT_TRUE(std::holds_alternative<wire::HoldWatchesRequest>(request.body));
        std::string frame;
        wire::append_hold_watches_reply(frame, head(1, request, wire::RequestType::hold_watches), {goes_on});
        receive(1, frame);
    }
    wire::Request next_renewal() {
        advance(5s);
        return one_sent_to(1);
    }
    // Renews the hold meanwhile.
    std::size_t watches_repeated_within(std::chrono::seconds time) {
        std::size_t repeated = 0;
        for (; time > 0s; --time) {
            advance(1s);
            for (const wire::Request& request : sent_to(1))
                std::holds_alternative<wire::WatchRequest>(request.body) ? void(++repeated)
                                                                         : answer_hold(request, true);
            repeated += sent_to(2).size();
        }
        return repeated;
    }

    std::vector<wire::Request> first;
};

TEST_F(SessionHolds, OneRenewalStandsForAllWatches) {
    ASSERT_THAT(first, SizeIs(watches + 1));
    answer_hold(first[0], false);
    EXPECT_EQ(watches_repeated_within(200s), 0U);
    EXPECT_THAT(take_done(), SizeIs(0));
}

TEST_F(SessionHolds, ANodeThatDoesNotAnswerARenewalIsLeft) {
    answer_hold(first[0], false);
    next_renewal();
    advance(options.try_timeout);
    EXPECT_THAT(sent_to(2), SizeIs(watches + 1));
}

TEST_F(SessionHolds, ALostConnectionMovesTheWatches) {
    lose(1);
    EXPECT_THAT(sent_to(2), SizeIs(watches + 1));
}

TEST_F(SessionHolds, WatchesOfAnEndedHoldAreRepeatedUnlessTheyAreAnswered) {
    answer_hold(first[0], false);
    answer_hold(next_renewal(), false);
    std::string frame;
    wire::WatchReplyBuilder().append_to(frame, head(1, first[1], wire::RequestType::watch), Revision{9}, 0);
    receive(1, frame);
    EXPECT_EQ(outcome(), Code::ok);
    EXPECT_GE(watches_repeated_within(8s), watches - 1);
}

TEST_F(SessionHolds, CancelledWatchesAreReleasedByARestart) {
    answer_hold(first[0], false);
    const wire::Request renewal = next_renewal();
    EXPECT_FALSE(std::get<wire::HoldWatchesRequest>(renewal.body).restarts);
    answer_hold(renewal, true);
    session->note_cancelled_watches(5);
    EXPECT_TRUE(std::get<wire::HoldWatchesRequest>(next_renewal().body).restarts);
}

// Node 1 stalls for longer than the client's timeout, and applies a compaction when it runs again.
class StalledWatches : public SessionHolds, public testing::WithParamInterface<std::chrono::seconds> {
  protected:
    StalledWatches() {
        answer_hold(first[0], false);
        EXPECT_EQ(watches_repeated_within(GetParam()), 0U);
        lose(2);
        lose(3);
        next_renewal();
        advance(options.try_timeout);
    }
    std::size_t refuse_repeated_watches() {
        std::size_t refused = 0;
        for (const wire::Request& request : sent_to(1)) {
            if (std::holds_alternative<wire::HoldWatchesRequest>(request.body)) answer_hold(request, true);
            if (!std::holds_alternative<wire::WatchRequest>(request.body)) continue;
            std::string frame;
            wire::append_error_reply(frame, head(1, request, wire::RequestType::watch), Code::compacted,
                                     "gone", Revision{9});
            receive(1, frame);
            ++refused;
        }
        return refused;
    }
};
INSTANTIATE_TEST_SUITE_P(AfterIdleTime, StalledWatches, testing::Values(0s, 200s));

TEST_P(StalledWatches, TakeTheAnswerToTheEarlierTryAfterARefusal) {
    ASSERT_EQ(refuse_repeated_watches(), watches);
    advance(options.try_timeout);
    ASSERT_THAT(take_done(), SizeIs(0));
    for (std::size_t i = 1; i <= watches; ++i) {
        std::string frame;
        wire::WatchReplyBuilder().append_to(frame, head(1, first[i], wire::RequestType::watch), Revision{9},
                                            0);
        receive(1, frame);
        EXPECT_EQ(outcome(), Code::ok);
    }
}

TEST_P(StalledWatches, EndWithTheSecondRefusal) {
    ASSERT_EQ(refuse_repeated_watches(), watches);
    advance(2 * options.try_timeout);
    ASSERT_EQ(refuse_repeated_watches(), watches);
    const auto done = take_done();
    ASSERT_THAT(done, SizeIs(watches));
    EXPECT_EQ(std::get<Error>(done.front().reply.body).code, Code::compacted);
}

class LocalReads : public SessionTest {
  protected:
    LocalReads() {
        options.stay_on_endpoints = false;
        leader = 2;
        start_connected();
        session->read_locally();
        for (int round = 0; round < 2; ++round)
            for (std::uint64_t node = 1; node <= 3; ++node)
                answer_questions(node);
        hear_from(1, 100);
        hear_from(2, 100);
    }
    void answer_questions(std::uint64_t node) {
        for (const wire::Request& request : sent_to(node))
            answer_members(node, request, {});
    }
    void hear_from(std::uint64_t node, std::uint64_t revision) {
        wire::ReplyHead late = head(node, {.id = 2}, wire::RequestType::range);
        late.header.revision = Revision{revision};
        std::string frame;
        wire::append_range_reply(frame, late, {}, false);
        receive(node, frame);
    }
    std::uint64_t node_that_gets(const Operation& operation) {
        const Token token = submit(operation);
        for (int round = 0; round < 3; ++round) {
            for (std::uint64_t node = 1; node <= 3; ++node) {
                for (const wire::Request& request : sent_to(node)) {
                    if (std::holds_alternative<wire::MembersRequest>(request.body)) {
                        answer_members(node, request, {});
                    } else {
                        last = request;
                        return node;
                    }
                }
            }
        }
        ADD_FAILURE() << "call " << token << " was not sent";
        return 0;
    }

    const Operation read = wire::RangeRequest{{.key = "k"}};
    wire::Request last;
};

TEST_F(LocalReads, GoToTheFirstEndpointAndWritesToTheLeader) {
    EXPECT_EQ(node_that_gets(machine::without_session(machine::Put{"k", "v"})), 2U);
    EXPECT_EQ(node_that_gets(read), 1U);
    EXPECT_EQ(node_that_gets(wire::WatchRequest{.key = "k", .from = Revision{7}}), 1U);
    EXPECT_EQ(node_that_gets(wire::WatchRequest{.key = "k"}), 2U) << "only the leader knows what now is";
}

TEST_F(LocalReads, MoveOnWhenTheNodeFailsAndReturnOnceItHasCaughtUp) {
    ASSERT_EQ(node_that_gets(machine::without_session(machine::Put{"k", "v"})), 2U);
    answer(2, last);
    ASSERT_EQ(node_that_gets(read), 1U);
    lose(1);
    answer(2, one_sent_to(2));
    hear_from(2, 200);
    connect(1);
    hear_from(1, 150);
    EXPECT_EQ(node_that_gets(read), 2U);
    hear_from(1, 200);
    EXPECT_EQ(node_that_gets(read), 1U);
}

TEST_F(LocalReads, AWatchThatIsCompactedElsewhereAwaitsTheStalledNodeForAWhile) {
    ASSERT_EQ(node_that_gets(machine::without_session(machine::Put{"k", "v"})), 2U);
    answer(2, last);
    ASSERT_EQ(outcome(), Code::ok);
    submit(wire::WatchRequest{.key = "k", .from = Revision{7}, .resumes = true}, 60s);
    const Instant stalled = now;
    std::size_t local_tries = 0;
    while (take_done().empty()) {
        local_tries += sent_to(1).size();
        for (const wire::Request& request : sent_to(2)) {
            if (!std::holds_alternative<wire::WatchRequest>(request.body)) continue;
            std::string frame;
            wire::append_error_reply(frame, head(2, request, wire::RequestType::watch), Code::compacted,
                                     "gone", Revision{9});
            receive(2, frame);
        }
        advance(100ms);
    }
    EXPECT_GE(local_tries, 3U);
    EXPECT_GE(now - stalled, 20s);
    EXPECT_LE(now - stalled, 27s);
}

TEST_F(LocalReads, AvoidANodeWithoutALeader) {
    ASSERT_EQ(node_that_gets(machine::without_session(machine::Put{"k", "v"})), 2U);
    leader = 0;
    hear_from(1, 100);
    EXPECT_NE(node_that_gets(read), 1U);
}

}  // namespace
}  // namespace kvbus::client
