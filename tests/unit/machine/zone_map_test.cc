// Requests over large ranges look at few keys, and answer as if they had looked at all.
#include <algorithm>
#include <array>

#include <gtest/gtest.h>

#include "base/random.h"
#include "unit/machine/keys_support.h"
#include "unit/machine/recorded_image.h"
#include "unit/machine/support.h"

namespace kvbus::machine {
namespace {

class LargeRangeTest : public testing::Test {
  protected:
    static constexpr std::uint64_t keys = 20'000;
    static constexpr std::uint64_t few = 3'100;  // three zones

    LargeRangeTest() { put_all(); }
    static std::string name(std::uint64_t number) { return "k" + std::to_string(100'000 + number); }
    void put_all() {
        for (std::uint64_t i = 0; i < keys; ++i)
            machine_.apply(put(name(i), "v"));
    }
    std::uint64_t newly_visited() {
        const auto before = std::exchange(visited_, machine_.keys_visited());
        return visited_ - before;
    }
    bool succeeds(const Compare& compare) {
        return std::get<TxnAnswer>(machine_.read(txn({compare}, {})).answer->body).succeeded;
    }

    Machine machine_{{.answer_bytes_max = 10'000}};
    std::uint64_t visited_ = 0;
};

TEST_F(LargeRangeTest, TheFirstFewOfAnyOrderAreFoundInFewZones) {
    for (const auto target :
         {SortTarget::key, SortTarget::version, SortTarget::create_revision, SortTarget::mod_revision}) {
        for (const auto order : {SortOrder::ascend, SortOrder::descend}) {
            const auto result = machine_.range(
                {.key = "k", .range_end = "l", .limit = 10, .sort_order = order, .sort_target = target});
            const bool from_the_end = order == SortOrder::descend && target != SortTarget::version;
            EXPECT_EQ(result.records.at(9).key, name(from_the_end ? keys - 10 : 9));
            EXPECT_TRUE(result.more);
            EXPECT_LT(newly_visited(), few);
        }
    }
}

TEST_F(LargeRangeTest, AFilterPassesOverZones) {
    machine_.apply(put(name(7'000), "new"));
    EXPECT_EQ(machine_.range({.key = "k", .range_end = "l", .mod_revision_min = machine_.revision()})
                  .records.size(),
              1U);
    EXPECT_LT(newly_visited(), few);
}

TEST_F(LargeRangeTest, BoundsThatOverwritesLoosenedAreMeasuredOnce) {
    put_all();
    const Compare all_twice{.key = "k", .range_end = "l", .target = CompareTarget::version, .number = 2};
    EXPECT_TRUE(succeeds(all_twice));
    EXPECT_EQ(newly_visited(), keys);
    EXPECT_TRUE(succeeds(all_twice));
    EXPECT_LT(newly_visited(), few);
}

TEST_F(LargeRangeTest, ComparisonsAgreeWithALookAtEachRecord) {
    Random random(1);
    machine_.apply(command(LeaseGrant{LeaseId{5}, std::chrono::hours{1}}));
    int held = 0;
    for (int round = 0; round < 600; ++round) {
        const std::string changed = name(random.below(keys));
        if (round % 40 == 0)
            machine_.apply(command(Put{.key = changed, .lease = LeaseId{5 * random.below(2)}}));
        if (round % 40 == 20) machine_.apply(remove(changed));
        const std::uint64_t first = random.below(keys - 4'000);
        const std::string from = name(first);
        const std::string to = name(first + 1'500 + random.below(2'500));
        const auto records = machine_.range({.key = from, .range_end = to}).records;

        constexpr std::array targets{CompareTarget::version, CompareTarget::create_revision,
                                     CompareTarget::mod_revision, CompareTarget::lease};
        constexpr std::array relations{Relation::equal, Relation::greater, Relation::less,
                                       Relation::not_equal};
        const std::size_t target = random.below(4);
        const std::size_t relation = random.below(4);
        const auto number_of = [&](const Record& record) {
            return std::array{record.version, record.create_revision.value, record.mod_revision.value,
                              record.lease.value}[target];
        };
        const auto [min, max] = std::ranges::minmax(records, {}, number_of);
        const std::uint64_t wanted = number_of(random.chance(0.5) ? min : max) + random.below(3) - 1;
        const bool expected = std::ranges::all_of(records, [&](const Record& record) {
            const std::uint64_t found = number_of(record);
            return std::array{found == wanted, found > wanted, found < wanted, found != wanted}[relation];
        });
        ASSERT_EQ(succeeds({.key = from,
                            .range_end = to,
                            .target = targets[target],
                            .relation = relations[relation],
                            .number = wanted}),
                  expected)
            << "round " << round;
        held += expected ? 1 : 0;
    }
    EXPECT_GT(held, 100);
}

TEST_F(LargeRangeTest, PagesOfThePastCountTheRangeOnce) {
    const Revision then = machine_.revision();
    for (std::uint64_t i = 0; i < keys; i += 100)
        machine_.apply(i % 200 == 0 ? remove(name(i)) : put(name(i) + "/new", "v"));
    for (std::uint64_t first = 0; first < keys; first += 1'000) {
        const std::string from = name(first);
        const auto page = machine_.range({.key = from, .range_end = "l", .limit = 1'000, .revision = then});
        EXPECT_EQ(page.count, keys - first);
        EXPECT_EQ(page.records.back().key, name(first + 999));
        EXPECT_LT(newly_visited(), first == 0 ? keys + few : few);
    }
}

TEST_F(LargeRangeTest, AMachineThatIsBuiltFromAnImageHasZonesToo) {
    const Revision then = machine_.revision();
    machine_.apply(command(Compact{then}));
    for (std::uint64_t i = 0; i < keys; i += 700)
        machine_.apply(i % 1'400 == 0 ? remove(name(i), name(i + 3)) : put(name(i) + "/new", "v"));
    RecordedImage image;
    const ImageHeader header = machine_.begin_image(image);
    while (!machine_.continue_image(keys)) {
    }
    auto built = image.build({}, header);
    ASSERT_TRUE(built.ok());
    built->apply(put(name(9'000), "last"));
    const auto newest = built->range({.key = "k",
                                      .range_end = "l",
                                      .limit = 1,
                                      .sort_order = SortOrder::descend,
                                      .sort_target = SortTarget::mod_revision});
    EXPECT_EQ(newest.records.at(0).value, "last");
    EXPECT_LT(built->keys_visited(), few);
    EXPECT_EQ(built->range({.key = "k", .range_end = "l", .limit = 1, .revision = then}).count, keys);
}

TEST_F(LargeRangeTest, ATransactionStopsReadingOnceItsAnswerIsTooLarge) {
    const Operation read{RangeQuery{.key = "k", .range_end = "l", .limit = 1'000}};
    EXPECT_EQ(machine_.read(txn({}, std::vector(100, read))).code, Code::too_large);
    EXPECT_LT(newly_visited(), 1'000U);
}

TEST_F(LargeRangeTest, ATransactionKnowsTheSizeOfAWholeRangeWithoutReadingIt) {
    const std::uint64_t bytes = keys * (name(0).size() + 1 + Limits{}.answer_record_overhead);
    for (const Operation& operation : {Operation{RangeQuery{.key = "k", .range_end = "l"}},
                                       Operation{Delete{.key = "k", .range_end = "l", .prev_kv = true}}}) {
        machine_ = Machine({.answer_bytes_max = bytes});
        put_all();
        machine_.apply(put(name(keys / 2), "vv"));
        newly_visited();
        EXPECT_EQ(machine_.apply(command(txn({}, {operation}))).code, Code::too_large);
        EXPECT_LT(newly_visited(), few);

        machine_.apply(put(name(keys / 2), "v"));
        EXPECT_EQ(machine_.apply(command(txn({}, {operation}))).code, Code::ok);
    }
}

TEST_F(LargeRangeTest, OfTwoFaultsATransactionNamesTheOneThatAllReleasesName) {
    const Operation large{RangeQuery{.key = "k", .range_end = "l", .limit = 1'000}};
    const Operation huge{RangeQuery{.key = "k", .range_end = "l"}};
    const Operation future{RangeQuery{.key = "k", .revision = Revision{10 * keys}}};
    EXPECT_EQ(machine_.read(txn({}, {large, future})).code, Code::future_revision);
    EXPECT_EQ(machine_.read(txn({}, {large, huge, future})).code, Code::too_large);
}

TEST(PastOfAKey, IsFoundAtEachRevisionOfALongChain) {
    Store store;
    std::vector<Lines> expected(2);
    for (int i = 0; i < 6'000; ++i) {
        const std::string_view key = i < 500 || i > 4'000 ? "hot" : "other";
        store.put(key, std::to_string(i));
        if (i % 7 == 0) store.remove_too(key);
        expected.push_back(store.key_at("hot", 0));
    }
    store.compact_and_release(100);
    for (std::uint64_t revision = 100; revision <= store.now.value; ++revision)
        ASSERT_EQ(store.key_at("hot", revision), expected[revision]) << revision;
}

}  // namespace
}  // namespace kvbus::machine
