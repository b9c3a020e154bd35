// The pace of the check of stored records, in a loop that wakes for nothing else.
#include "node/health/scrubber.h"

#include <string>

#include <gtest/gtest.h>

namespace kvbus::node {
namespace {

using namespace std::chrono_literals;

class IdleScrubber : public ::testing::Test {
  protected:
    IdleScrubber() {
        const std::string value(100'000, 'v');
        for (int number = 0; number < 2000; ++number) {
            const std::string key = std::to_string(number);
            (void)machine.apply(machine::without_session(machine::Put{.key = key, .value = value}));
        }
        (void)finish_pass();
    }

    Duration finish_pass() {
        const Instant began = now, verified = scrubber.verified_as_of();
        for (wakeups = 0; scrubber.verified_as_of() == verified; scrubber.turn(now, machine)) {
            if (scrubber.deadline() <= now) continue;
            now = scrubber.deadline();
            ++wakeups;
        }
        return now - began;
    }

    machine::Machine machine{machine::Limits{}};
    Instant now = Instant{} + 1h;
    Scrubber scrubber{now};
    int wakeups = 0;
};

TEST_F(IdleScrubber, TakesUnderAMinuteAndWakesTheLoopAtMostTwiceASecond) {
    const Duration time = finish_pass();
    EXPECT_GT(time, 50s);
    EXPECT_LT(time, 56s);
    EXPECT_LE(wakeups, 2 * (time / 1s));
}

TEST_F(IdleScrubber, HurriesAtABoundedRate) {
    scrubber.hurry(now);
    const Duration time = finish_pass();
    EXPECT_GT(time, 9s);
    EXPECT_LT(time, 11s);
}

TEST_F(IdleScrubber, DoesNotMakeUpForALongStall) {
    now += 1h;
    EXPECT_GT(finish_pass(), 50s);
}

}  // namespace
}  // namespace kvbus::node
