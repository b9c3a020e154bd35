// A session adds no work to a node that already has its request.
#include <algorithm>
#include <deque>
#include <iterator>
#include <stop_token>

#include "unit/client/session_fixture.h"
#include "wire/shed_write.h"

namespace kvbus::client {
namespace {

class SessionOverload : public SessionTest {
  protected:
    void start_with_one_node(bool is_lossless) {
        options.endpoints = {url(1)};
        options.has_lossless_link = is_lossless;
        start_connected();
    }

    void put_until(const std::stop_source& stop) {
        StoredOperation operation;
        ASSERT_TRUE(operation.store(machine::without_session(machine::Put{"k", "v"})).ok());
        operation.stop = stop.get_token();
        session->submit_stored(now, ++tokens, operation, now + 5s);
    }

    // The node takes ten writes a second, and about 25 wait. Returns how many of them the session has shed
    // after `provoke` has made it refuse a call.
    std::size_t shed_after(const auto& provoke) {
        options.calls_max = 30;
        options.watches_max = 0;
        start_with_one_node(true);
        const auto write = [this] { put("k", std::string(300'000, 'v'), 10s); };
        write();
        refuse(1, one_sent_to(1), Code::overloaded, wire::shed_write_message);
        EXPECT_EQ(outcome(), Code::overloaded);
        for (int count = 0; count < 25; ++count)
            write();
        std::deque<wire::Request> at_node;
        for (int step = 0; step < 40; ++step) {
            std::ranges::move(sent_to(1), std::back_inserter(at_node));
            advance(100ms);
            answer(1, at_node.at(0));
            at_node.pop_front();
            write();
        }
        EXPECT_THAT(outcomes(), testing::Each(testing::Pair(testing::_, Code::ok)));
        provoke();
        EXPECT_THAT(outcomes(), testing::ElementsAre(testing::Pair(tokens, Code::overloaded)));
        (void)sent_to(1);
        advance(300ms);
        return outcomes().size();
    }
};

TEST_F(SessionOverload, NoTimerRepeatsARequestOnALosslessLink) {
    start_with_one_node(true);
    put("k", "v", 7s);
    get("k", 7s);
    const std::vector<wire::Request> requests = sent_to(1);
    ASSERT_EQ(requests.size(), 2U);
    EXPECT_EQ(requests[0].timeout_ms, 6900U);
    advance(6900ms);
    expect_silence(1);

    refuse(1, requests[0], Code::unavailable);
    answer(1, requests[1]);
    EXPECT_EQ(outcome(), Code::ok);
    advance(99ms);
    expect_silence(1);
    advance(1ms);
    EXPECT_EQ(outcome(), Code::unavailable);
}

TEST_F(SessionOverload, ABusyNodeGetsOneMoreTryWithAllTheTimeLeft) {
    start_with_one_node(false);
    put("k");
    refuse(1, one_sent_to(1), Code::overloaded, wire::shed_write_message);
    advance(10ms);
    const wire::Request second = one_sent_to(1);
    EXPECT_GT(second.timeout_ms, 4800U);
    advance(3s);
    expect_silence(1);
    refuse(1, second, Code::overloaded, wire::shed_write_message);
    EXPECT_EQ(outcome(), Code::overloaded);

    advance(5s);
    put("k");
    EXPECT_LT(one_sent_to(1).timeout_ms, 1000U) << "a node that falls silent must be left again";
}

TEST_F(SessionOverload, AWriteWithAmpleTimeWaitsOutAnOverload) {
    start_with_one_node(false);
    put("k", "v", 60s);
    for (int refusal = 0; refusal < 5; ++refusal) {
        refuse(1, one_sent_to(1), Code::overloaded, wire::shed_write_message);
        advance(1s);
    }
    answer(1, one_sent_to(1));
    EXPECT_EQ(outcome(), Code::ok);
}

TEST_F(SessionOverload, WritesWaitInTheClientWhileTheNodeHasNoMemoryForThem) {
    start_with_one_node(false);
    const std::string value(100'000, 'v');
    for (int count = 0; count < 10; ++count)
        put("k", value);
    const std::vector<wire::Request> first = sent_to(1);
    ASSERT_EQ(first.size(), 10U);
    for (std::size_t index = 4; index < first.size(); ++index)
        refuse(1, first[index], Code::overloaded);
    advance(100ms);
    get("k");
    EXPECT_TRUE(std::holds_alternative<wire::RangeRequest>(one_sent_to(1).body)) << "reads do not wait";

    answer(1, first[0]);
    EXPECT_EQ(sent_to(1).size(), 2U) << "one takes its place, and the limit grows";
}

TEST_F(SessionOverload, AShedWriteHoldsBackFurtherWrites) {
    start_with_one_node(false);
    const std::string value(100'000, 'v');
    for (int count = 0; count < 4; ++count)
        put("k", value);
    refuse(1, sent_to(1).at(3), Code::overloaded, wire::shed_write_message);
    put("k", value);
    advance(100ms);
    expect_silence(1);
}

TEST_F(SessionOverload, AFullSessionKeepsOnlyASecondOfWrites) {
    const std::size_t shed = shed_after([this] {
        for (int count = 0; count < 6; ++count)
            get("k");
    });
    EXPECT_THAT(25 - shed, testing::AllOf(testing::Ge(9U), testing::Le(14U)));
}

// The node takes ten writes a second, and refuses only one, when 40 wait there. The program offers thirty.
TEST_F(SessionOverload, ALastingOverloadLeavesOnlyASecondOfWritesAtTheNode) {
    start_with_one_node(true);
    const auto write = [this](int count) {
        for (; count > 0; --count)
            put("k", std::string(300'000, 'v'), 10s);
    };
    write(41);
    std::deque<wire::Request> at_node;
    std::ranges::move(sent_to(1), std::back_inserter(at_node));
    refuse(1, at_node.back(), Code::overloaded, wire::shed_write_message);
    at_node.pop_back();
    for (int step = 0; step < 100; ++step) {
        advance(100ms);
        answer(1, at_node.at(0));
        at_node.pop_front();
        write(3);
        std::ranges::move(sent_to(1), std::back_inserter(at_node));
    }
    EXPECT_THAT(at_node.size(), testing::AllOf(testing::Ge(9U), testing::Le(12U)));
}

TEST_F(SessionOverload, ARefusedWatchShedsNoWrite) {
    EXPECT_EQ(shed_after([this] { submit(wire::WatchRequest{.key = "k"}); }), 0U);
}

TEST_F(SessionOverload, AStoppedWriteIsCancelledAtItsNode) {
    start_with_one_node(true);
    std::stop_source stop;
    put_until(stop);
    put("other");
    const wire::Request sent = sent_to(1).at(0);
    stop.request_stop();
    session->note_cancellation();
    advance(0s);
    EXPECT_EQ(outcome(), Code::outcome_unknown);
    EXPECT_EQ(std::get<wire::CancelRequest>(one_sent_to(1).body).request, sent.id);
}

TEST_F(SessionOverload, AWriteIsNotSentAfterItsDeadline) {
    start_with_one_node(true);
    put("k", "v", 1s);
    now += 1s;
    expect_silence(1);
    EXPECT_NE(outcome(), Code::outcome_unknown);
}

}  // namespace
}  // namespace kvbus::client
