// A session whose nodes are far away, or far from each other.
#include <functional>
#include <map>
#include <tuple>

#include "unit/client/session_fixture.h"

namespace kvbus::client {
namespace {

// The parameters are the client's round trip and the time that a node needs for a quorum.
class SessionDistance : public SessionTest,
                        public testing::WithParamInterface<std::tuple<Duration, Duration>> {
  protected:
    SessionDistance() { leader = 1; }

    // As a node does, it forgets a request whose timeout has passed.
    void serve(std::uint64_t node, const wire::Request& request) {
        const auto [round_trip, quorum] = GetParam();
        const Duration timeout = std::chrono::milliseconds{request.timeout_ms};
        if (std::holds_alternative<wire::MembersRequest>(request.body)) {
            replies.emplace(now + round_trip, [=, this] {
                if (has_two_clusters) cluster = node;
                answer_members(node, request, {{NodeId{1}, "n1", "", url(1)}, {NodeId{2}, "n2", "", url(2)}});
            });
        } else if (std::holds_alternative<wire::HoldWatchesRequest>(request.body)) {
            replies.emplace(now + round_trip, [=, this] {
                std::string frame;
                wire::append_hold_watches_reply(frame, head(node, request, wire::RequestType::hold_watches),
                                                {true});
                receive(node, frame);
            });
        } else if (request.id != no_call) {
            ++tries;
            if (std::holds_alternative<wire::WatchRequest>(request.body)) return;
            const Code code = timeout < quorum ? Code::outcome_unknown : result;
            replies.emplace(now + round_trip + std::min(timeout, quorum), [=, this] {
                code == Code::ok ? answer(node, request) : refuse(node, request, code);
            });
        }
    }
    void run_for(Duration time) {
        for (const Instant end = now + time; now < end; advance(10ms)) {
            while (!replies.empty() && replies.begin()->first <= now)
                replies.extract(replies.begin()).mapped()();
            for (std::uint64_t node = 1; node <= options.endpoints.size(); ++node) {
                for (const wire::Request& request : sent_to(node))
                    serve(node, request);
            }
        }
    }

    std::multimap<Instant, std::function<void()>> replies;
    Code result = Code::ok;
    bool has_two_clusters = false;
    int tries = 0;
};
INSTANTIATE_TEST_SUITE_P(UpToASecond, SessionDistance,
                         testing::Values(std::tuple{0ms, 3000ms}, std::tuple{300ms, 900ms},
                                         std::tuple{1100ms, 0ms}, std::tuple{1100ms, 2000ms}));

TEST_P(SessionDistance, TheFirstWriteSucceedsInTheDefaultTimeoutAndLaterOnesTakeOneTry) {
    start_connected();
    put("a");
    run_for(5s);
    EXPECT_EQ(outcome(), Code::ok);
    for (int i = 0; i < 5; ++i) {
        tries = 0;
        put("b");
        run_for(5s);
        EXPECT_EQ(outcome(), Code::ok);
        EXPECT_EQ(tries, 1);
    }
}

TEST_P(SessionDistance, ALateRefusalByTheStateMachineIsTheResult) {
    start_connected();
    result = Code::lease_not_found;
    put("a");
    run_for(5s);
    EXPECT_EQ(outcome(), Code::lease_not_found);
}

TEST_P(SessionDistance, TheMembersAreLearned) {
    options = {.endpoints = {url(1)}, .client = ClientId{77}};
    start_connected();
    run_for(2s);
    EXPECT_EQ(session->endpoints().count(), 2U);
}

TEST_P(SessionDistance, EndpointsOfTwoClustersGetNoWrite) {
    options.compare_clusters = has_two_clusters = true;
    options.connect_timeout = 5s;
    start_connected();
    put("a");
    run_for(5s);
    EXPECT_EQ(outcome(), Code::wrong_cluster);
    EXPECT_EQ(tries, 0);
}

TEST_P(SessionDistance, IdleWatchesStayAtOneNode) {
    start_connected();
    for (int i = 0; i < 20; ++i)
        submit(wire::WatchRequest{.key = "k", .from = Revision{7}, .may_be_held = true}, 60s);
    run_for(5s);
    tries = 0;
    run_for(30s);
    EXPECT_EQ(tries, 0);
}

TEST_P(SessionDistance, FailoverIsQuickAgainOnceRepliesAre) {
    options.endpoints = {url(1)};
    start_connected();
    put("slow");
    run_for(5s);
    for (int i = 0; i < 3; ++i) {
        put("fast");
        answer(1, one_sent_to(1));
    }
    put("unanswered");
    one_sent_to(1);
    advance(1s);
    one_sent_to(1);
}

}  // namespace
}  // namespace kvbus::client
