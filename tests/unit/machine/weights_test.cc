// Replicated limits are tested to the byte, because all releases and builds must decide alike.
#include "machine/weights.h"

#include <string>

#include <gtest/gtest.h>

#include "unit/machine/support.h"

namespace kvbus::machine {
namespace {

TEST(Weights, OfHistoryAreThoseOfTheFirstRelease) {
    Machine machine;
    machine.apply(put("key", "old"));
    EXPECT_EQ(machine.history_bytes(), 24U);
    machine.apply(put("key", "newer"));
    EXPECT_EQ(machine.history_bytes(), 2 * 24U + 56 + 3);
    machine.apply(remove("key"));
    EXPECT_EQ(machine.history_bytes(), 3 * 24U + 56 + 3 + 56 + 5 + 56 + 44 + 3);
}

TEST(Weights, OfAnswersAreThoseOfTheFirstRelease) {
    constexpr std::uint64_t answer = 48 + 48 + 96 + 1 + 100;  // of a transaction, with one of a read in it
    for (const std::uint64_t limit : {answer - 1, answer}) {
        Machine machine({.unanswered_bytes_max = limit});
        machine.apply(put("a", std::string(100, 'v')));
        machine.apply(by(1, 1, 1, command(txn({}, {{RangeQuery{"a"}}}))));
        const Code next = machine.apply(by(1, 2, 1, put("b", ""))).code;
        EXPECT_EQ(next, limit < answer ? Code::overloaded : Code::ok);
    }
}

}  // namespace
}  // namespace kvbus::machine
