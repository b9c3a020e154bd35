// Tests how much work a large request defers. tests/oracle/parts_test.cc shows that results stay the same.
#include <gtest/gtest.h>

#include "machine/past_ttl.h"
#include "machine/range_scan.h"
#include "unit/machine/recorded_image.h"
#include "unit/machine/support.h"

namespace kvbus::machine {
namespace {

// Half of the keys have a lease, and the keys between them a time to live.
class LargeRemoval : public ::testing::Test {
  protected:
    static constexpr std::uint64_t keys = 10'000;
    static constexpr std::uint32_t part = 50;
    static constexpr LeaseId lease{1};

    LargeRemoval() {
        machine_.apply(command(LeaseGrant{lease, std::chrono::seconds{5}}));
        for (std::uint64_t i = 0; i < keys; i += 2) {
            machine_.apply(command(Put{.key = name(i), .lease = lease}));
            machine_.apply(command(Put{.key = name(i + 1), .ttl = std::chrono::seconds{9}}));
        }
    }
    static std::string name(std::uint64_t number) { return "k" + std::to_string(keys + number); }
    std::uint64_t sweeps_needed() {
        std::uint64_t sweeps = 0;
        for (; machine_.unswept_through(); ++sweeps)
            machine_.sweep();
        return sweeps;
    }

    Machine machine_{{.keys_per_part = part}};
};

TEST_F(LargeRemoval, OfARangeVisitsOnlyItsEdges) {
    EXPECT_EQ(machine_.apply(remove("k", "l")), ok(keys + 2, keys));
    EXPECT_EQ(machine_.range({"k", "l"}).count, 0U);
    EXPECT_EQ(machine_.apply(remove("k", "l")), ok(keys + 2, 0));
    EXPECT_EQ(machine_.time_to_live(name(1), Revision{keys}), ttl_ended);
    EXPECT_LT(machine_.keys_visited(), part);
    EXPECT_EQ(sweeps_needed(), keys / part);
}

TEST_F(LargeRemoval, OfAnExpiredLeaseVisitsNoKey) {
    machine_.advance(std::chrono::seconds{5});
    EXPECT_EQ(machine_.key_count(), keys / 2);
    EXPECT_EQ(machine_.keys_visited(), 0U);
    EXPECT_EQ(sweeps_needed(), keys / 2 / part);
}

TEST_F(LargeRemoval, LeavesNothingForTheLeaseToRemove) {
    machine_.apply(remove("k", "l"));
    EXPECT_EQ(machine_.apply(command(LeaseRevoke{lease})).revision, Revision{keys + 2});
    EXPECT_LT(machine_.keys_visited(), part);
}

TEST_F(LargeRemoval, SweepsTheOldestWhenTooManyWait) {
    constexpr std::uint64_t each = part + 1;
    for (std::uint64_t i = 0; i < 190; ++i)
        EXPECT_EQ(machine_.apply(remove(name(i * each), name((i + 1) * each))).deleted, each);
    EXPECT_LE(sweeps_needed(), 128 * each / part + 1);
    EXPECT_EQ(events_from(machine_, keys + 2).size(), 190 * each);
}

using LargeScan = LargeRemoval;

TEST_F(LargeScan, VisitsSortsAndMergesInParts) {
    const RangeQuery by_value{"k", "l", 0, {}, SortOrder::ascend, SortTarget::value};
    const auto scan = machine_.scan(by_value);
    std::uint64_t parts = 1;
    for (; !scan->advance(part); ++parts)
        ASSERT_LE(machine_.keys_visited(), parts * 2 * part);
    EXPECT_GT(parts, 2 * keys / part);
    EXPECT_EQ(scan->result().records.size(), keys);
}

TEST(LargeScanOfTooManyKeys, IsRefusedByTheirCountAlone) {
    constexpr std::uint64_t overhead = Limits{}.answer_record_overhead;
    Machine machine{{.range_bytes_max = 100 * overhead, .keys_per_part = 8}};
    for (int i = 0; i <= 100; ++i)
        machine.apply(put("k" + std::to_string(i), ""));
    EXPECT_EQ(machine.range({"k", "l"}).code, Code::too_large);
    EXPECT_EQ(machine.keys_visited(), 0U);
    EXPECT_EQ(machine.range({"k", "l", 10}).records.size(), 10U);
    EXPECT_EQ(machine.range({.key = "k", .range_end = "l", .mod_revision_max = Revision{11}}).records.size(),
              10U);
}

TEST(LargeValues, TakeAStepOfAnImageEach) {
    Machine machine;
    for (const auto* key : {"a", "b", "c", "d"})
        machine.apply(put(key, std::string(1 << 20, 'v')));
    machine.apply(command(Compact{Revision{3}}));  // two bases and two changes
    RecordedImage image;
    (void)machine.begin_image(image);
    for (std::size_t steps = 1; steps <= 4; ++steps) {
        machine.continue_image(256);
        EXPECT_EQ(image.parts().size(), steps);
    }
    EXPECT_TRUE(machine.continue_image(256));
}

TEST(LargeValues, FillAMebibyteInAThousandPartsOfAnImage) {
    Machine machine;
    for (int i = 0; i < 64; ++i)
        machine.apply(put(std::to_string(i), std::string(128 << 10, 'v')));
    RecordedImage image;
    (void)machine.begin_image(image);
    EXPECT_FALSE(machine.continue_image(1024));
    EXPECT_EQ(image.parts().size(), 8U);
}

}  // namespace
}  // namespace kvbus::machine
