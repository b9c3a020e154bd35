// Pages of a range, and holds that keep them readable through a compaction.
#include "machine/retention/held_ranges.h"

#include <gmock/gmock.h>

#include "base/random.h"
#include "unit/machine/support.h"

namespace kvbus::machine {
namespace {

using namespace std::chrono_literals;

class Holds : public ::testing::Test {
  protected:
    Holds() {
        machine.raise_level(level_memory_limits);
        unheld.raise_level(level_memory_limits);
    }

    void apply(const Command& change) { ASSERT_EQ(machine.apply(change).code, unheld.apply(change).code); }
    void compact_all() {
        apply(command(Compact{machine.revision()}));
        for (Machine* each : {&machine, &unheld})
            while (each->has_release_backlog())
                each->advance({});
    }
    void hold(const std::string& name, KeySpan span, Revision at, Instant until = never) {
        machine.holds().hold(name, {span, at, at}, machine.compacted(), until);
    }
    RangeResult read(const std::string& name, KeySpan span, Revision at) {
        return machine.held_range(name, {.key = span.key, .range_end = span.range_end, .revision = at}, {});
    }

    Machine machine{{.keys_per_part = 2}};
    Machine unheld{{.keys_per_part = 2}};
};

TEST_F(Holds, AHeldRangeOutlastsAnyWritesAndCompactionsAndChangesNoState) {
    Random random(1);
    const auto any_key = [&] { return "k" + std::to_string(random.below(40)); };
    const auto change = [&] {
        const std::string key = any_key(), end = any_key(), value = std::to_string(random.below(1000));
        const std::uint64_t kind = random.below(20);
        apply(kind == 0 ? remove(key, end) : kind < 5 ? remove(key) : put(key, value));
        if (random.below(10) == 0) apply(command(Compact{machine.revision()}));
        if (random.below(10) == 0) machine.defragment(1000);
    };
    for (int round = 0; round < 300; ++round) {
        const Revision at = machine.revision();
        const std::vector<std::string> expected = lines(machine.range({"k1", "k4"}));
        std::vector<std::string> found;
        std::string next = "k1";
        for (bool more = true; more;) {
            hold("reader", {next, "k4"}, at);
            for (std::uint64_t count = random.below(40); count > 0; --count)
                change();
            const RangeResult page =
                machine.held_range("reader", {.key = next, .range_end = "k4", .revision = at},
                                   {.bytes_max = 200, .is_cut = true, .is_counted = false});
            ASSERT_EQ(page.code, Code::ok);
            std::ranges::copy(lines(page), std::back_inserter(found));
            more = page.more;
            if (more) next = std::string(page.records.back().key) + '\0';
        }
        ASSERT_EQ(found, expected) << "round " << round;
        ASSERT_EQ(machine.replica_hash(), unheld.replica_hash());
        ASSERT_EQ(machine.memory_bytes(), unheld.memory_bytes());
        machine.holds().end("reader");
        ASSERT_EQ(machine.held_bytes(), 0U);
    }
}

TEST_F(Holds, CopiesAreSharedAndOnlyOfWhatIsStillToBeRead) {
    const std::string value(10'000, 'v');
    for (const char* key : {"a", "b", "c", "z"})
        apply(put(key, value));
    const Revision at = machine.revision();
    hold("first", {"a", "d"}, at);
    hold("second", {"a", "d"}, at);
    for (const char* key : {"a", "b", "c", "z", "a", "b", "c", "z"})
        apply(put(key, value));
    compact_all();
    EXPECT_EQ(machine.held_bytes() / value.size(), 3U);
    EXPECT_EQ(read("first", {"b", ""}, at).records.size(), 1U);
    EXPECT_EQ(read("first", {"a", "zz"}, at).code, Code::compacted);
    EXPECT_EQ(read("other", {"a", "d"}, at).code, Code::compacted);
    machine.holds().end("second");
    hold("first", {"c", "d"}, at);
    EXPECT_EQ(machine.held_bytes() / value.size(), 1U);
    EXPECT_EQ(read("first", {"a", "d"}, at).code, Code::compacted);
    hold("late", {"a", "d"}, at);
    EXPECT_EQ(read("late", {"a", "d"}, at).code, Code::compacted);
}

TEST_F(Holds, AHoldEndsWhenItExpiresOrTakesTooMuchMemory) {
    for (const char* key : {"a", "b", "c", "d"})
        apply(put(key, std::string(10'000, 'v')));
    const Revision at = machine.revision();
    hold("large", {"a", "c"}, at);
    hold("small", {"c", ""}, at);
    hold("stuck", {"d", ""}, at, Instant{} + 1s);
    apply(remove("a", "z"));
    compact_all();
    machine.holds().end_expired(Instant{} + 1s);
    EXPECT_EQ(read("stuck", {"d", ""}, at).code, Code::compacted);
    EXPECT_EQ(read("large", {"a", "c"}, at).records.size(), 2U);
    machine.holds().limit(25'000);
    EXPECT_EQ(read("large", {"a", "c"}, at).code, Code::compacted);
    EXPECT_EQ(read("small", {"c", ""}, at).records.size(), 1U);
}

TEST_F(Holds, OneReaderCannotTakeAllHolds) {
    const auto hold_as = [&](std::uint64_t reader, const std::string& name) {
        machine.holds().hold(name, {.span = {"a", "z"}, .first = {}, .reader = CredentialId{reader}}, {},
                             never);
        return machine.holds().contains(name);
    };
    for (std::size_t number = 0; number < HeldRanges::holds_max; ++number)
        ASSERT_TRUE(hold_as(1, std::to_string(number)));
    EXPECT_TRUE(hold_as(2, "other"));
    EXPECT_FALSE(hold_as(1, "one more"));
    EXPECT_TRUE(machine.holds().contains("other"));
}

TEST_F(Holds, APageIsCutByItsBytesButHasOneRecord) {
    for (const char* key : {"a", "b", "c"})
        apply(put(key, std::string(1000, 'v')));
    const auto size_of = [&](std::uint64_t bytes) {
        const RangeResult page = machine.range({"a", "z"}, {.bytes_max = bytes, .is_cut = true});
        EXPECT_EQ(page.count, 3U);
        EXPECT_EQ(page.more, page.records.size() < 3);
        return page.records.size();
    };
    EXPECT_THAT((std::vector{size_of(1), size_of(2500), size_of(4000)}), ::testing::ElementsAre(1, 2, 3));
    EXPECT_EQ(machine.range({"a", "z"}, {.bytes_max = 2500}).code, Code::too_large);
}

TEST(HoldScopes, OnlyEverNarrow) {
    HeldRanges holds;
    const auto covers = [&](KeySpan span, std::uint64_t at) {
        return holds.copies_for("h", span, Revision{at}) != nullptr;
    };
    holds.hold("h", {{"b", "f"}, Revision{2}, Revision{9}}, Revision{4}, never);
    holds.hold("h", {{"a", "z"}, Revision{1}, Revision{20}}, Revision{4}, never);
    EXPECT_TRUE(covers({"b", "f"}, 4) && covers({"e", ""}, 9));
    EXPECT_FALSE(covers({"b", "f"}, 3) || covers({"b", "f"}, 10) || covers({"a", "f"}, 5) ||
                 covers({"f", ""}, 5));
    holds.hold("h", {{"c", ""}, Revision{5}, Revision{6}}, Revision{4}, never);
    EXPECT_TRUE(covers({"c", ""}, 5) && covers({"c", ""}, 6));
    EXPECT_FALSE(covers({"c", ""}, 4) || covers({"c", ""}, 7) || covers({"b", ""}, 5) ||
                 covers({"c", "d"}, 5));
}

TEST(HoldScopes, CopyOnlyRecordsThatWereCurrentWithinThem) {
    const auto copies = [](std::string_view key, std::uint64_t written, std::uint64_t replaced) {
        HeldRanges holds;
        holds.hold("h", {{"b", "f"}, Revision{5}, Revision{7}}, {}, never);
        if (holds.may_need(Revision{replaced}))
            holds.on_release({.key = key, .mod_revision = Revision{written}}, Revision{replaced});
        return holds.bytes() > 0;
    };
    EXPECT_TRUE(copies("b", 2, 6) && copies("e", 7, 8));
    EXPECT_FALSE(copies("b", 2, 5) || copies("b", 8, 9) || copies("f", 2, 9) || copies("a", 2, 9));
}

}  // namespace
}  // namespace kvbus::machine
