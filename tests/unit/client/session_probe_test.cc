// How a session leaves a silent leader.
#include "unit/client/session_fixture.h"

namespace kvbus::client {
namespace {

class SessionProbeTest : public SessionTest {
  protected:
    SessionProbeTest() {
        leader = 1;
        start_connected();
        put("first");
        answer(1, one_sent_to(1));
        take_done();
    }
    void answer_probe_in_next_term(std::uint64_t new_leader) {
        advance(100ms);
        leader = new_leader;
        ++term;
        answer(2, one_sent_to(2));
    }
};

TEST_F(SessionProbeTest, AWriteGoesOnAsSoonAsAnotherNodeLeads) {
    put("a");
    const auto first = one_sent_to(1);
    answer_probe_in_next_term(2);
    const auto second = one_sent_to(2);
    EXPECT_EQ(command_of(second).sequence, command_of(first).sequence);
    answer(2, second);
    EXPECT_EQ(outcome(), Code::ok);
}

TEST_F(SessionProbeTest, AWriteThatMovedStaysInDoubt) {
    put("a");
    one_sent_to(1);
    answer_probe_in_next_term(2);
    refuse(2, one_sent_to(2), Code::no_space);
    EXPECT_EQ(outcome(), Code::outcome_unknown);
}

TEST_F(SessionProbeTest, ASlowLeaderKeepsItsCallsAndTheOthersAreAskedInTurn) {
    put("a");
    one_sent_to(1);
    advance(99ms);
    expect_silence(2);
    advance(1ms);
    answer(2, one_sent_to(2));
    advance(299ms);
    for (const int number : {1, 2, 3})
        expect_silence(number);
    advance(1ms);
    EXPECT_EQ(one_sent_to(3).id, no_call);
}

TEST_F(SessionProbeTest, ALeaderThatIsElectedAgainKeepsItsCalls) {
    put("a");
    one_sent_to(1);
    answer_probe_in_next_term(1);
    expect_silence(2);
}

TEST_F(SessionProbeTest, AnIdleSessionSendsNoneAndSleeps) {
    advance(2s);
    expect_silence(2);
    EXPECT_EQ(session->deadline(), never);
}

}  // namespace
}  // namespace kvbus::client
