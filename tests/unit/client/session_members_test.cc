// How a session finds the other members and moves to the leader.
#include "unit/client/session_fixture.h"

namespace kvbus::client {
namespace {

using testing::IsEmpty;
using testing::SizeIs;

class SessionMembersTest : public SessionTest {
  protected:
    SessionMembersTest() { options = {.endpoints = {url(1)}, .client = ClientId{77}}; }

    static bool is_fetch(const wire::Request& request) {
        return std::holds_alternative<wire::MembersRequest>(request.body);
    }
    static Member member(std::uint64_t number, std::string client_url) {
        return {NodeId{number}, "n" + std::to_string(number), "", std::move(client_url)};
    }
    static std::vector<Member> three() { return {member(1, url(1)), member(2, url(2)), member(3, url(3))}; }

    // Connects to node 1, which tells who the members are.
    void start_with(const std::vector<Member>& members) {
        start_connected();
        const auto request = one_sent_to(1);
        ASSERT_TRUE(is_fetch(request));
        answer_members(1, request, members);
    }
    std::vector<std::string> wanted() const {
        std::vector<std::string> urls;
        const Endpoints& endpoints = session->endpoints();
        for (EndpointId id{1}; id.value <= endpoints.count(); ++id.value) {
            if (endpoints.wanted(id)) urls.push_back(endpoints.url(id));
        }
        return urls;
    }
};

TEST_F(SessionMembersTest, LearnsTheOtherMembersWhenItConnects) {
    start_with(three());
    EXPECT_THAT(wanted(), testing::ElementsAre(url(1), url(2), url(3)));
    EXPECT_THAT(take_done(), IsEmpty()) << "the fetch is nobody's call";
}

TEST_F(SessionMembersTest, FailsOverToALearnedMember) {
    start_with(three());
    connect(2);
    put("a");
    one_sent_to(1);
    lose(1);
    answer(2, one_sent_to(2));
    EXPECT_EQ(outcome(), Code::ok);
}

TEST_F(SessionMembersTest, MovesToTheLeaderAndBackWhenThatChanges) {
    start_with(three());
    for (int number : {2, 3})
        connect(number);
    leader = 3;
    put("a");
    answer(1, one_sent_to(1));
    put("b");
    answer(3, one_sent_to(3));
    leader = 2;
    term = 2;
    put("c");
    answer(3, one_sent_to(3));
    put("d");
    answer(2, one_sent_to(2));
    EXPECT_THAT(take_done(), SizeIs(4));
}

TEST_F(SessionMembersTest, NewsOfAnOlderTermDoesNotMoveIt) {
    start_with(three());
    for (int number : {2, 3})
        connect(number);
    leader = 3;
    term = 5;
    put("a");
    put("b");
    const auto requests = sent_to(1);
    answer(1, requests[0]);
    leader = 2;
    term = 4;
    answer(1, requests[1]);
    put("c");
    one_sent_to(3);
}

TEST_F(SessionMembersTest, DoesNotMoveToALeaderThatIsNotConnected) {
    start_with(three());
    connect(2);
    leader = 3;
    put("a");
    answer(1, one_sent_to(1));
    put("b");
    answer(1, one_sent_to(1));
    connect(3);
    put("c");
    one_sent_to(3);
}

TEST_F(SessionMembersTest, LeavesASilentLeaderForAWhileOnly) {
    start_with(three());
    connect(2);
    leader = 1;
    put("a");
    answer(1, one_sent_to(1));
    put("b");
    one_sent_to(1);
    advance(1s);
    answer(2, one_sent_to(2));
    put("c");
    answer(2, one_sent_to(2));
    advance(1s);
    put("d");
    one_sent_to(1);
}

TEST_F(SessionMembersTest, StaysOnItsEndpointsWhenToldTo) {
    options = {.endpoints = {url(1), url(2)}, .stay_on_endpoints = true, .client = ClientId{77}};
    leader = 2;
    start_connected();
    expect_silence(1);
    put("a");
    answer(1, one_sent_to(1));
    put("b");
    one_sent_to(1);
    advance(10min);
    for (int number : {1, 2}) {
        for (const auto& request : sent_to(number))
            EXPECT_FALSE(is_fetch(request));
    }
}

TEST_F(SessionMembersTest, AsksAgainAtGrowingIntervalsWhileAPlaceIsUnknown) {
    start_with({member(1, url(1)), member(2, "")});
    for (const Duration interval : {1s, 2s, 4s}) {
        advance(interval - 1ms);
        expect_silence(1);
        advance(1ms);
        const auto request = one_sent_to(1);
        ASSERT_TRUE(is_fetch(request));
        answer_members(1, request, {member(1, url(1)), member(2, "")});
    }
    advance(8s);
    answer_members(1, one_sent_to(1), three());
    EXPECT_THAT(wanted(), SizeIs(3));
    advance(59s);
    expect_silence(1);
    advance(1s);
    EXPECT_TRUE(is_fetch(one_sent_to(1)));
}

TEST_F(SessionMembersTest, AsksSoonWhenANodeItDoesNotKnowLeads) {
    start_with({member(1, url(1))});
    advance(10s);
    expect_silence(1);
    leader = 2;
    put("a");
    answer(1, one_sent_to(1));
    advance(0s);
    answer_members(1, one_sent_to(1), three());
    connect(2);
    put("b");
    one_sent_to(2);
}

// Three machines that are replaced within a minute: each tells of the others before it goes.
TEST_F(SessionMembersTest, AsksWhenAMachineGoesSinceOthersMayFollow) {
    start_with(three());
    for (int number : {2, 3})
        connect(number);
    advance(10s);
    for (std::uint64_t gone = 1; gone <= 3; ++gone) {
        lose(gone);
        advance(0s);
        std::vector<Member> members;
        for (std::uint64_t number = gone + 1; number <= gone + 3; ++number)
            members.push_back(member(number, url(number)));
        for (std::uint64_t asked = gone + 1; asked <= gone + 2; ++asked) {
            for (const auto& request : sent_to(asked)) {
                if (is_fetch(request)) answer_members(asked, request, members);
            }
        }
        connect(gone + 3);
        advance(2s);
    }
    put("a");
    std::size_t sent = 0;
    for (std::uint64_t number = 4; number <= 6; ++number)
        sent += sent_to(number).size();
    EXPECT_EQ(sent, 1U);
}

TEST_F(SessionMembersTest, FollowsHowManyMachinesEverComeAndGo) {
    start_with({member(1, url(1)), member(2, url(2))});
    for (std::uint64_t number = 2; number < 1000; ++number) {
        const auto id = [&](std::uint64_t which) {
            for (EndpointId id{1}; id.value <= session->endpoints().count(); ++id.value)
                if (session->endpoints().url(id) == url(which)) return id;
            return EndpointId{};
        };
        ASSERT_TRUE(id(number)) << "machine " << number << " is not known";
        session->connected(now, id(number));
        session->disconnected(id(number == 2 ? 1 : number - 1), "gone");
        advance(1s);
        const auto requests = sent_to(id(number).value);
        ASSERT_EQ(requests.size(), 1U) << number;
        answer_members(id(number).value, requests[0],
                       {member(number, url(number)), member(number + 1, url(number + 1))});
    }
    EXPECT_LE(session->endpoints().count(), 8U);
}

TEST_F(SessionMembersTest, AFetchThatFailsIsRepeatedAndHarmsNobody) {
    start_connected();
    ASSERT_TRUE(is_fetch(one_sent_to(1)));
    advance(1s);
    EXPECT_THAT(take_done(), IsEmpty());
    const auto second = one_sent_to(1);
    ASSERT_TRUE(is_fetch(second));
    std::string frame;
    wire::append_error_reply(frame, head(1, second, wire::RequestType::members), Code::unsupported, "what?");
    receive(1, frame);
    EXPECT_THAT(take_done(), IsEmpty());
    advance(1s);
    EXPECT_TRUE(is_fetch(one_sent_to(1)));
}

TEST_F(SessionMembersTest, TheFetchDoesNotCountAgainstTheCaller) {
    options.calls_max = 1;
    start_connected();
    put("a");
    EXPECT_THAT(take_done(), IsEmpty());
    EXPECT_THAT(sent_to(1), SizeIs(2));
}

TEST_F(SessionMembersTest, AMemberThatLeftIsNotUsedAnyMore) {
    start_with(three());
    connect(2);
    leader = 2;
    put("a");
    answer(1, one_sent_to(1));
    advance(100ms);
    put("b");
    one_sent_to(2);
    leader = 9;  // unknown: the members are asked for again
    term = 2;
    put("c");
    answer(2, one_sent_to(2));
    advance(900ms);
    for (const auto& request : sent_to(2)) {
        if (is_fetch(request)) answer_members(2, request, {member(1, url(1)), member(3, url(3))});
    }
    EXPECT_THAT(wanted(), testing::ElementsAre(url(1), url(3)));
    EXPECT_THAT(sent_to(1), SizeIs(testing::Ge(1U))) << "what was outstanding at node 2";
}

// Node 1 has missed its removal and the arrival of node 2. After a pause, it still believes in its old
// leader.
TEST_F(SessionMembersTest, AnOutdatedListDoesNotExcludeANewerMember) {
    for (const bool believes_in_leader : {false, true}) {
        options.endpoints = {url(1), url(2)};
        start();
        connect(1);
        const wire::Request fetch = one_sent_to(1);
        connect(2);
        leader = 0;
        term = believes_in_leader ? 3 : 1;
        answer_members(2, {}, {});
        leader = believes_in_leader ? 3 : 0;
        term = 1;
        answer_members(1, fetch, {member(1, url(1)), member(3, url(3))});

        put("a");
        refuse(1, one_sent_to(1), Code::unavailable);
        advance(100ms);
        expect_silence(1);
        one_sent_to(2);
    }
}

TEST_F(SessionMembersTest, ANodeGivenUnderAnotherNameIsNotConnectedToTwice) {
    options.endpoints = {"tcp://localhost:4370"};
    start_with({member(1, url(1)), member(2, url(2))});
    EXPECT_THAT(wanted(), testing::ElementsAre("tcp://localhost:4370", url(2)));
}

// As kvctl's commands that run for long.
class SessionFallback : public SessionMembersTest {
  protected:
    SessionFallback() {
        options.stay_on_endpoints = true;
        leader = 2;
        start();
        session->fall_back_on_members();
        connect(1);
        answer_members(1, one_sent_to(1), three());
        connect(2);
    }
    void announce(std::uint64_t from, const std::vector<Member>& members, Index as_of) {
        std::string frame;
        wire::append_members_reply(frame, head(from, {}, wire::RequestType::members), members, as_of, {},
                                   wire::limits::usual_request_bytes);
        receive(from, frame);
    }
};

TEST_F(SessionFallback, ARemovedNodeThatReturnsGetsNoCallAndItsListIsIgnored) {
    lose(1);
    announce(2, {member(2, url(2))}, Index{20});
    connect(1);
    leader = 0;
    announce(1, {member(1, url(1)), member(3, url(3))}, Index{10});
    put("a");
    expect_silence(1);
    one_sent_to(2);
}

TEST_F(SessionFallback, AGivenNodeThatIsCutOffOrFrozenIsLeftForAWhile) {
    for (const bool is_frozen : {false, true}) {
        put("a");
        const wire::Request first = one_sent_to(1);
        if (!is_frozen) refuse(1, first, Code::unavailable);
        advance(1s);
        answer(2, one_sent_to(2));
        advance(5s);
        put("b");
        answer(2, one_sent_to(2));
        advance(10s);
    }
}

}  // namespace
}  // namespace kvbus::client
