#include "raft/health.h"

#include <gtest/gtest.h>

namespace kvbus::raft {
namespace {

class Rounds : public ::testing::Test {
  protected:
    Health at_ms(int ms, std::uint64_t match, std::uint64_t committed) {
        seen.now = Instant{} + std::chrono::milliseconds{ms};
        seen.match = Index{match};
        seen.committed = Index{committed};
        tracker_.update(seen, std::chrono::milliseconds{500});
        return tracker_.health();
    }
    HealthTracker::Observation seen;

  private:
    HealthTracker tracker_;
};

TEST_F(Rounds, AMemberOfEveryQuorumIsCurrentHoweverSlow) {
    EXPECT_EQ(at_ms(0, 5, 5), Health::current);
    EXPECT_EQ(at_ms(9000, 5, 5), Health::current);
    EXPECT_EQ(at_ms(18000, 6, 6), Health::current);
}

TEST_F(Rounds, AMemberThatFallsBehindLagsUntilARoundIsQuick) {
    EXPECT_EQ(at_ms(0, 5, 5), Health::current);
    EXPECT_EQ(at_ms(100, 5, 10), Health::current);
    EXPECT_EQ(at_ms(599, 9, 20), Health::current);
    EXPECT_EQ(at_ms(600, 9, 20), Health::lagging);
    EXPECT_EQ(at_ms(700, 10, 30), Health::lagging);
    EXPECT_EQ(at_ms(1199, 30, 40), Health::current);
}

TEST_F(Rounds, AMemberThatReturnsCatchesUpIfItsFirstRoundIsLong) {
    seen.has_failed = true;
    EXPECT_EQ(at_ms(0, 5, 5), Health::failed);
    EXPECT_EQ(at_ms(5000, 5, 50), Health::failed);
    seen.has_failed = false;
    EXPECT_EQ(at_ms(6000, 5, 100), Health::returning);
    EXPECT_EQ(at_ms(6499, 50, 110), Health::returning);
    EXPECT_EQ(at_ms(6500, 50, 110), Health::catching_up);
    EXPECT_EQ(at_ms(6900, 99, 120), Health::catching_up);
    EXPECT_EQ(at_ms(7000, 100, 120), Health::lagging);
    EXPECT_EQ(at_ms(7100, 120, 121), Health::current);
}

TEST_F(Rounds, AFailureEndsTheRoundInProgress) {
    EXPECT_EQ(at_ms(0, 5, 10), Health::unknown);
    seen.has_failed = true;
    EXPECT_EQ(at_ms(200, 5, 10), Health::failed);
    seen.has_failed = false;
    EXPECT_EQ(at_ms(6000, 5, 100), Health::returning);
}

TEST_F(Rounds, IdleTimeBelongsToNoRound) {
    EXPECT_EQ(at_ms(0, 5, 10), Health::unknown);
    EXPECT_EQ(at_ms(100, 10, 10), Health::current);
    EXPECT_EQ(at_ms(6000, 10, 11), Health::current);
}

TEST_F(Rounds, ANewLeaderContinuesACatchUp) {
    EXPECT_EQ(at_ms(0, 0, 100), Health::unknown);
    EXPECT_EQ(at_ms(500, 20, 100), Health::catching_up);
}

TEST_F(Rounds, AMemberThatLagsIntoASnapshotCatchesUp) {
    EXPECT_EQ(at_ms(0, 5, 5), Health::current);
    EXPECT_EQ(at_ms(100, 5, 10), Health::current);
    EXPECT_EQ(at_ms(600, 5, 90), Health::lagging);
    seen.needs_snapshot = true;
    EXPECT_EQ(at_ms(700, 5, 90), Health::catching_up);
    EXPECT_EQ(at_ms(800, 10, 90), Health::catching_up);  // The next snapshot is needed already.
}

}  // namespace
}  // namespace kvbus::raft
