// Transactions that change nothing.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "unit/machine/support.h"

namespace kvbus::machine {
namespace {

const RangeQuery all_letters{.key = "a", .range_end = "z"};

Machine with_keys(int count) {
    Machine machine;
    for (int i = 0; i < count; ++i)
        machine.apply(put("k" + std::to_string(i), std::to_string(i)));
    return machine;
}

TEST(OnlyReads, LooksAtAllBranchesAndWhatIsNestedInThem) {
    EXPECT_TRUE(only_reads({}));
    EXPECT_TRUE(only_reads(txn({{"k"}}, {{all_letters}}, {{all_letters}})));
    EXPECT_TRUE(only_reads(txn({}, {{txn({}, {{all_letters}})}})));
    EXPECT_FALSE(only_reads(txn({}, {{all_letters}}, {{Delete{"k"}}})));
    EXPECT_FALSE(only_reads(txn({}, {{txn({}, {}, {{Put{"k", "v"}}})}})));
}

TEST(Read, AnswersWhatAnEntryWouldAndChangesNothing) {
    Machine machine = with_keys(3);
    const auto before = machine.replica_hash();
    const Txn reads =
        txn({{.key = "k0", .target = CompareTarget::value, .value = "0"}},
            {{all_letters}, {txn({}, {{RangeQuery{.key = "k1"}}})}}, {{RangeQuery{.key = "none"}}});
    const Outcome read = machine.read(reads);
    EXPECT_EQ(told(read), "4: then {3 [k0=0 k1=1 k2=2]; then {1 [k1=1]}}");
    EXPECT_EQ(machine.replica_hash(), before);
    EXPECT_EQ(machine.apply(command(reads)), read);
    EXPECT_EQ(machine.read(txn({}, {{RangeQuery{.key = "k", .revision = Revision{99}}}})).code,
              Code::future_revision);
}

TEST(KeysVisited, CountsWhatARangeGoesThrough) {
    Machine machine = with_keys(100);
    const auto visited_by = [&](RangeQuery query) {
        const auto before = machine.keys_visited();
        (void)machine.range(query);
        return machine.keys_visited() - before;
    };
    EXPECT_EQ(visited_by(all_letters), 100U);
    EXPECT_EQ(visited_by({.key = "a", .range_end = "z", .count_only = true}), 0U);
    EXPECT_EQ(visited_by({.key = "k7"}), 0U);
    EXPECT_EQ(visited_by({.key = "a", .range_end = "z", .revision = Revision{51}}), 100U);  // later keys too
}

}  // namespace
}  // namespace kvbus::machine
