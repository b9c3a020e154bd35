#include "base/log_writer.h"

#include <algorithm>
#include <atomic>
#include <functional>
#include <sstream>
#include <string>

#include <fcntl.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <poll.h>
#include <unistd.h>

#include "base/write_within.h"

namespace kvbus {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using testing::EndsWith;

// A pipe that is read when the test says so. Its ends stay open for the writer's thread.
class LogWriterTest : public testing::Test {
  protected:
    LogWriterTest() {
        EXPECT_EQ(pipe2(ends_, O_CLOEXEC), 0);
        fcntl(ends_[1], F_SETPIPE_SZ, 4096);
    }
    static std::string lost_line(std::uint64_t lost) { return std::to_string(lost) + " lost\n"; }

    // Until it ends like this.
    std::string read_to(const std::string& end) {
        std::string text;
        pollfd waited{.fd = ends_[0], .events = POLLIN, .revents = 0};
        while (!text.ends_with(end) && poll(&waited, 1, 30'000) > 0) {
            char block[4096];
            text.append(block,
                        static_cast<std::size_t>(std::max<ssize_t>(0, read(ends_[0], block, sizeof block))));
        }
        return text;
    }

    static bool comes_true(const std::function<bool()>& condition) {
        for (int ms = 0; ms < 30'000 && !condition(); ++ms)
            poll(nullptr, 0, 1);
        return condition();
    }

    int ends_[2]{};
};

TEST_F(LogWriterTest, LosesAndCountsWhatFindsNoRoom) {
    LogWriter writer(ends_[1], {.lost_line = lost_line, .bytes_max = 10'000});
    const std::string line(99, 'x');
    constexpr std::size_t count = 1000;
    for (std::size_t i = 0; i < count; ++i)
        writer.write(line + "\n");  // returns though nobody reads
    std::size_t came = 0, lost = 0;
    while (came + lost < count) {
        std::istringstream lines(read_to("\n"));
        for (std::string one; std::getline(lines, one);) {
            if (one == line) {
                ++came;
            } else {
                ASSERT_THAT(one, EndsWith(" lost"));  // so there are whole lines only
                lost += std::stoul(one);
            }
        }
    }
    EXPECT_EQ(came + lost, count);
    EXPECT_GT(lost, 0U);
    writer.write("after\n");
    EXPECT_EQ(read_to("\n"), "after\n");
}

// Whoever shares the pipe may have set that, as node and ssh do.
TEST_F(LogWriterTest, LosesNothingWhenThePipeDoesNotBlock) {
    ASSERT_EQ(fcntl(ends_[1], F_SETFL, O_NONBLOCK), 0);
    LogWriter writer(ends_[1], {.lost_line = lost_line});
    for (int i = 0; i < 1000; ++i)
        writer.write(std::string(99, 'x') + "\n");
    writer.write("last\n");
    EXPECT_EQ(read_to("last\n").size(), 100'005U);
}

TEST_F(LogWriterTest, TellsWhenNobodyReads) {
    std::atomic<int> stuck = 0, free = 0;
    LogWriter writer(ends_[1], {.lost_line = lost_line, .on_stuck = [&](bool is) { ++(is ? stuck : free); }});
    writer.write(std::string(9'999, 'x') + "\n");
    EXPECT_TRUE(comes_true([&] { return stuck == free + 1; }));
    EXPECT_EQ(read_to("\n").size(), 10'000U);
    EXPECT_TRUE(comes_true([&] { return stuck == free; }));
}

TEST_F(LogWriterTest, WritesLaterWhatAFullDiskRefuses) {
    const int file = open("/dev/full", O_WRONLY | O_CLOEXEC);
    LogWriter writer(file, {.lost_line = lost_line});
    writer.write("one\n");
    writer.write("two\n");
    writer.finish(seconds{30});  // does not wait: there is no use
    dup2(ends_[1], file);        // there is space again
    EXPECT_EQ(read_to("two\n"), "one\ntwo\n");
}

TEST_F(LogWriterTest, WritesWithinATimeOrNotAtAll) {
    EXPECT_TRUE(write_within(ends_[1], "words\n", seconds{30}));
    EXPECT_EQ(read_to("\n"), "words\n");
    EXPECT_FALSE(write_within(ends_[1], std::string(10'000, 'x'), milliseconds{1}));
    close(ends_[0]);
    EXPECT_FALSE(write_within(ends_[1], "words\n", seconds{30})) << "and no SIGPIPE";
}

}  // namespace
}  // namespace kvbus
