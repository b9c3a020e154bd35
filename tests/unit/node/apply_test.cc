#include "node/apply.h"

#include <string>
#include <string_view>

#include <gtest/gtest.h>

#include "wire/batch.h"

namespace kvbus::node {
namespace {

// Puts of the keys "0", "1" and so on, and these bytes behind them.
raft::Entry entry_of_puts(std::size_t count, std::string_view tail = {}) {
    wire::BatchBuilder batch;
    for (std::size_t number = 0; number < count; ++number) {
        const std::string key = std::to_string(number);
        batch.add(machine::without_session(machine::Put{key, "v"}));
    }
    return {{Term{1}, Index{1}},
            raft::EntryType::commands,
            Blob::copy_of(std::string(batch.finish({})).append(tail))};
}

// Commands are decoded in groups of 64.
TEST(ApplyEntry, AppliesEachCommandOnceAndInOrderWhereverAGroupEnds) {
    for (const std::size_t count : {0, 1, 63, 64, 65, 128, 129}) {
        machine::Machine machine;
        std::size_t outcomes = 0;
        const auto check = [&](const machine::Command& command, const machine::Outcome& outcome) {
            EXPECT_EQ(std::get<machine::Put>(command.operation).key, std::to_string(outcomes));
            EXPECT_EQ(outcome.revision, Revision{2 + outcomes++});
        };
        EXPECT_TRUE(apply_entry(machine, entry_of_puts(count), check).ok());
        EXPECT_EQ(outcomes, count);
        EXPECT_EQ(machine.key_count(), count);
    }
}

TEST(ApplyEntry, AppliesNothingOfACommandThatIsCutOff) {
    std::string cut;
    wire::append_command(cut, machine::without_session(machine::Put{"cut", "off"}));
    cut.pop_back();
    for (const std::size_t count : {0, 63, 64}) {
        machine::Machine machine;
        const auto applied = apply_entry(machine, entry_of_puts(count, cut), {});
        ASSERT_FALSE(applied.ok());
        EXPECT_EQ(applied.error().code, Code::damaged);
        EXPECT_EQ(machine.key_count(), count);
    }
}

}  // namespace
}  // namespace kvbus::node
