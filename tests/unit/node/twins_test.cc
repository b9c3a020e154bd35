// Distinguishes a cloned member from a restarted one.
#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "node/membership/clone_detector.h"

namespace kvbus::node {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using ::testing::AllOf;
using ::testing::HasSubstr;

class TwinsTest : public ::testing::Test {
  protected:
    void greets(std::uint64_t process, const std::string& url) {
        clones_.greeted(now_, n3,
                        {.name = "n3", .peer_url = url, .process = process, .machine = "m" + url.substr(6)});
    }
    void pass(Duration time) { now_ += time; }

    static constexpr NodeId n3{3};
    CloneDetector clones_;
    Instant now_{seconds{1}};
};

TEST_F(TwinsTest, AreNoticedWithBothPlaces) {
    for (int i = 0; i < 5; ++i) {
        greets(7, "tcp://a:1");
        greets(8, "tcp://b:1");
        pass(seconds{1});
    }
    ASSERT_TRUE(clones_.runs_twice(now_, n3));
    EXPECT_FALSE(clones_.runs_twice(now_, NodeId{2}));
    const auto warning = clones_.warning(now_, n3);
    ASSERT_TRUE(warning);
    EXPECT_THAT(*warning, AllOf(HasSubstr("n3 runs twice: at tcp://a:1 on ma:1, and at tcp://b:1 on mb:1"),
                                HasSubstr("Stop the copy")));
    EXPECT_FALSE(clones_.warning(now_ + seconds{1}, n3)) << "not with each greeting";
    EXPECT_FALSE(clones_.runs_twice(now_ + seconds{10}, n3)) << "one of them was stopped";
}

TEST_F(TwinsTest, MayBeThree) {
    for (int i = 0; i < 5; ++i) {
        for (const std::uint64_t process : {7, 8, 9})
            greets(process, "tcp://" + std::string(1, static_cast<char>('a' + process)) + ":1");
        pass(seconds{1});
    }
    EXPECT_TRUE(clones_.runs_twice(now_, n3));
}

TEST_F(TwinsTest, AreNoProcessesThatFollowEachOther) {
    for (std::uint64_t process = 1; process < 100; ++process) {
        greets(process, "tcp://a:1");
        greets(process + 1, "tcp://a:1");
        greets(process, "tcp://a:1");  // sent before it ended
        pass(seconds{1});
        ASSERT_FALSE(clones_.runs_twice(now_, n3)) << process;
    }
}

// Whoever was stopped for a while reads at once what both have sent meanwhile.
TEST_F(TwinsTest, AreNotWhatWaitedTogether) {
    greets(1, "tcp://a:1");
    pass(seconds{60});
    for (int i = 0; i < 60; ++i) {
        greets(1, "tcp://a:1");
        greets(2, "tcp://a:1");
        pass(milliseconds{1});
    }
    EXPECT_FALSE(clones_.runs_twice(now_, n3));
}

TEST_F(TwinsTest, AreNotLookedForAmongOlderReleases) {
    for (int i = 0; i < 10; ++i) {
        greets(0, i % 2 == 0 ? "tcp://a:1" : "tcp://b:1");
        pass(seconds{1});
    }
    EXPECT_FALSE(clones_.runs_twice(now_, n3));
}

}  // namespace
}  // namespace kvbus::node
