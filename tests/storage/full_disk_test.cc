// A filesystem that runs full under the log: a clear end, and nothing lost once there is space again.

#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "child_process.h"
#include "storage/support.h"

namespace kvbus::storage {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::StartsWith;

class FullDisk : public testing::Test {
  protected:
    // What a child says first that does this on a small filesystem. Skips the test where it may mount none.
    std::string begin(const std::string& what) {
        std::filesystem::create_directory(temp_.data());
        child_.emplace(std::vector<std::string>{STORAGE_CHILD, what, temp_.data()});
        std::string said = child_->line().value_or("nothing");
        if (said.starts_with("cannot mount")) skip(said);
        return said;
    }

    const TempDir temp_;
    std::optional<ChildProcess> child_;

  private:
    static void skip(const std::string& why) { GTEST_SKIP() << why << ": needs root, and no chroot"; }
};

TEST_F(FullDisk, EndsTheStoreAndLosesNothing) {
    const std::string failure = begin("fill");
    if (IsSkipped()) return;
    EXPECT_THAT(failure,
                AllOf(StartsWith("no_space "), HasSubstr(temp_.data().native()), HasSubstr("bytes free")));

    const auto durable = child_->line();
    ASSERT_TRUE(durable);
    EXPECT_GT(std::stoull(*durable), 500) << "sixteen megabytes hold more entries of 10 kB";

    const auto still_full = child_->line();
    ASSERT_TRUE(still_full);
    // An upgraded store flushes no entries at a start, so the room of the failed write may be enough.
    if (!tests_upgraded_stores() || *still_full != "starts") {
        EXPECT_THAT(*still_full, StartsWith("no_space ")) << "started again before there is space";
    }

    const auto found = child_->line();
    ASSERT_TRUE(found);
    EXPECT_GE(std::stoull(*found), std::stoull(*durable));
    EXPECT_EQ(child_->exit_code(), 0);
}

TEST_F(FullDisk, InTheMiddleOfASnapshotLeavesTheOneBeforeAndTheStoreGoesOn) {
    const std::string given_up = begin("fill-chunks");
    if (IsSkipped()) return;
    EXPECT_EQ(given_up, "unpublished 2");
    EXPECT_EQ(child_->line(), "snapshot 1, log from 5 to 20, 1 files");
    EXPECT_EQ(child_->exit_code(), 0);
}

// A log file that runs wild takes each byte that becomes free, and the machine is so busy that flushes are
// late. What was under way must go to the disk all the same, and the next starts must find room.
TEST_F(FullDisk, ThatOthersGoOnFillingIsSurvivedWithLateFlushes) {
    const std::string outcome = begin("crowd");
    if (IsSkipped()) return;
    EXPECT_EQ(outcome, "stands");
    for (int start = 0; start < 3; ++start)
        EXPECT_EQ(child_->line(), "starts");
    EXPECT_EQ(child_->line(), "whole");
    EXPECT_EQ(child_->exit_code(), 0);
}

}  // namespace
}  // namespace kvbus::storage
