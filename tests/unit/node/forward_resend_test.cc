// When a follower resends a write that the leader has not answered (node/writes/forwarding.h).
#include <chrono>
#include <vector>

#include <gtest/gtest.h>

#include "node/writes/forwarding.h"

namespace kvbus::node::testing {
namespace {

using namespace std::chrono_literals;

// Five writes are sent at time zero.
class ForwardResend : public ::testing::Test {
  protected:
    ForwardResend() {
        for (int count = 0; count < 5; ++count) {
            PendingWrite write;
            write.deadline = Instant{} + 60s;
            forwarding.hold(machine::without_session(machine::Put{"key", "value"}), std::move(write));
        }
        for (const wire::ForwardedCommand& sent : forwarding.take_unsent(Instant{}).commands)
            ids_.push_back(sent.id);
    }
    void answer(std::size_t write, Duration time) {
        wire::ForwardedOutcome outcome;
        outcome.id = ids_.at(write);
        forwarding.answered(Instant{} + time, outcome);
    }
    std::size_t resent_at(Duration time) {
        EXPECT_TRUE(forwarding.expire(Instant{} + time).empty());
        return forwarding.take_unsent(Instant{} + time).commands.size();
    }

    node::Forwarding forwarding{ClientId{7}, 100};

  private:
    std::vector<std::uint64_t> ids_;
};

TEST_F(ForwardResend, FollowsAfterASecondIfOtherAnswersWereQuick) {
    answer(0, 10ms);
    EXPECT_EQ(resent_at(999ms), 0U);
    EXPECT_EQ(resent_at(1000ms), 4U);
}

TEST_F(ForwardResend, WaitsWhileTheAnswersOfALongQueueArrive) {
    answer(0, 900ms);
    EXPECT_EQ(resent_at(1700ms), 0U);
    answer(1, 1700ms);
    EXPECT_EQ(resent_at(3399ms), 0U);
    EXPECT_EQ(resent_at(3400ms), 3U);
}

TEST_F(ForwardResend, ForgetsTheSlowAnswersOfAnotherLeader) {
    answer(0, 900ms);
    forwarding.leader_changed();
    EXPECT_EQ(resent_at(900ms), 4U);
    EXPECT_EQ(resent_at(1900ms), 4U);
}

}  // namespace
}  // namespace kvbus::node::testing
