// A live migration, with one machine standing for etcd and another for its copy.
#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/random.h"
#include "unit/machine/recorded_image.h"
#include "unit/machine/support.h"

namespace kvbus::machine {
namespace {

class Migrating : public ::testing::Test {
  protected:
    using enum MigrationStepKind;
    static constexpr std::uint64_t source = 7, run = 9;

    void SetUp() override { begin_anew(); }
    void begin_anew() {
        etcd_ = Machine();
        copy_ = Machine();
        copy_.raise_level(level_migration);
        ASSERT_EQ(step({begin}), Code::ok);
    }

    Code step(MigrationStep step) {
        if (step.source == 0) step.source = source;
        if (step.run == 0 && step.kind != finish) step.run = run;
        return copy_.apply(command(Migrate{std::make_shared<const MigrationStep>(std::move(step))})).code;
    }
    static Record event(std::string_view key, std::uint64_t created, std::uint64_t changed,
                        std::uint64_t version, LeaseId lease = {}) {
        return {key, version == 0 ? "" : "v", Revision{created}, Revision{changed}, version, lease};
    }
    static std::vector<Record> live(const Machine& machine, Revision at = {}) {
        return machine.range({.key = to_the_end, .range_end = to_the_end, .revision = at}).records;
    }

    void write_at_random(Random& random) {
        const std::string key = "k" + std::to_string(random.below(12)), value = std::to_string(random.next());
        const LeaseId lease{random.below(4)};
        const std::uint64_t kind = random.below(20);
        if (kind < 10) etcd_.apply(command(Put{key, value, lease}));
        if (kind == 10) etcd_.apply(remove(key, "k5"));
        if (kind == 11)
            etcd_.apply(command(txn({}, {{Put{key, value}}, {Put{"x", value, lease}}, {Delete{"k1"}}})));
        if (kind == 12) etcd_.apply(remove(key));
        if (kind == 13 && lease) etcd_.apply(command(LeaseRevoke{lease}));
        if (kind > 13 && kind < 19 && lease)
            etcd_.apply(command(LeaseGrant{lease, std::chrono::seconds(2 + kind)}));
        if (kind == 19) etcd_.apply(command(Compact{Revision{random.between(1, etcd_.revision().value)}}));
    }

    // What kvbus-migrate does in one run, which may be killed after any step.
    void resume(Random& random, std::uint64_t steps) {
        if (copy_.revision() <= etcd_.compacted() && !load_bases(random, steps)) return;
        std::vector<Record> events;
        etcd_.visit_events(copy_.revision(), [&](const Event& event) {
            events.push_back(
                event.is_put ? event.record
                             : Record{.key = event.record.key, .mod_revision = event.record.mod_revision});
            return true;
        });
        for (auto next = events.begin(); next != events.end() && steps-- > 0;) {
            const auto end =
                next + std::min<std::int64_t>(events.end() - next, std::int64_t(random.between(1, 4)));
            const auto first = std::ranges::find(events, next->mod_revision, &Record::mod_revision);
            ASSERT_EQ(step({.kind = replay, .offset = std::uint64_t(next - first), .records = {next, end}}),
                      Code::ok);
            next = end;
        }
    }

    bool load_bases(Random& random, std::uint64_t& steps) {
        const std::vector<Record> present = live(copy_), bases = live(etcd_, etcd_.compacted());
        std::vector<Record> records;
        for (const Record& base : bases)
            if (std::ranges::count(present, base) == 0) records.push_back(base);
        std::ranges::sort(records, {}, &Record::mod_revision);
        std::vector<std::string> deleted;
        for (const Record& record : present)
            if (std::ranges::count(bases, record.key, &Record::key) == 0) deleted.emplace_back(record.key);
        for (const std::string& key : deleted)
            records.push_back({.key = key, .mod_revision = etcd_.compacted()});
        for (const Record& record : records) {
            if (steps-- == 0) return false;
            EXPECT_EQ(step({.kind = load, .revision = record.mod_revision, .records = {record}}), Code::ok);
            if (random.chance(0.3)) rebuild_from_image();
        }
        return step({.kind = load, .revision = etcd_.compacted()}) == Code::ok;
    }

    void rebuild_from_image() {
        RecordedImage image;
        const ImageHeader header = copy_.begin_image(image);
        while (!copy_.continue_image(3)) {
        }
        Result<Machine> built = image.build({}, header);
        ASSERT_TRUE(built.ok()) << built.error().message;
        ASSERT_EQ(built->replica_hash(), copy_.replica_hash());
        copy_ = std::move(*built);
    }

    Machine etcd_, copy_;
};

TEST_F(Migrating, InterruptedRunsAndCompactionsEndInTheSameKeysHistoryAndLeases) {
    for (std::uint64_t seed = 1; seed <= 200; ++seed) {
        SCOPED_TRACE(seed);
        Random random(seed);
        begin_anew();
        for (int round = 0; round < 12; ++round) {
            for (std::uint64_t writes = random.below(25); writes > 0; --writes)
                write_at_random(random);
            resume(random, random.below(8));
            if (random.chance(0.2)) rebuild_from_image();
        }
        resume(random, UINT64_MAX);
        MigrationStep leases{set_leases};
        for (const LeaseId lease : etcd_.leases())
            leases.leases.push_back({lease, etcd_.lease(lease, false)->granted});
        ASSERT_EQ(step(leases), Code::ok);
        ASSERT_EQ(step({.kind = verify, .revision = etcd_.revision()}), Code::ok);
        ASSERT_EQ(step({finish}), Code::ok);
        ASSERT_EQ(live(copy_), live(etcd_));
        ASSERT_LE(copy_.compacted(), etcd_.compacted());
        ASSERT_EQ(live(copy_, etcd_.compacted()), live(etcd_, etcd_.compacted()));
        ASSERT_EQ(events_from(copy_, etcd_.compacted().value + 1),
                  events_from(etcd_, etcd_.compacted().value + 1));
        ASSERT_EQ(copy_.leases(), etcd_.leases());
        for (const LeaseId lease : etcd_.leases())
            ASSERT_EQ(copy_.lease(lease, true)->keys, etcd_.lease(lease, true)->keys);
    }
}

TEST_F(Migrating, ALostEventIsNoticedAndNothingOfItsStepIsApplied) {
    ASSERT_EQ(step({.kind = replay, .records = {event("a", 2, 2, 1)}}), Code::ok);
    const std::uint64_t hash = copy_.state_hash();
    for (const Record& wrong :
         {event("c", 5, 5, 1), event("a", 2, 4, 3), event("b", 4, 4, 1), event("c", 0, 4, 0)})
        EXPECT_EQ(step({.kind = replay, .records = {event("b", 3, 3, 1), wrong}}), Code::future_revision);
    EXPECT_EQ(step({.kind = replay, .offset = 2, .records = {event("b", 2, 2, 1)}}), Code::future_revision);
    EXPECT_EQ(step({.kind = replay, .offset = 1, .records = {event("b", 3, 3, 1)}}), Code::future_revision);
    EXPECT_EQ(step({.kind = load, .revision = Revision{1}}), Code::future_revision);
    EXPECT_EQ(copy_.state_hash(), hash);
}

TEST_F(Migrating, NoOtherWriterAndNoExpiryBeforeTheEndAndThenAFullTtl) {
    using std::chrono::seconds;
    const LeaseId lease{5};
    ASSERT_EQ(step({.kind = replay, .records = {event("a", 2, 2, 1, lease)}}), Code::ok);
    EXPECT_EQ(step({.kind = verify, .revision = Revision{2}}), Code::lease_not_found);
    ASSERT_EQ(step({.kind = set_leases, .leases = {{lease, seconds{10}}}}), Code::ok);
    copy_.advance(seconds{100});
    ASSERT_EQ(step({.kind = verify, .revision = Revision{2}}), Code::ok);
    for (const Command& other :
         {put("a", "w"), remove("a"), command(LeaseRevoke{lease}), command(LeaseKeepAlive{lease}),
          command(LeaseGrant{LeaseId{6}, seconds{5}}), command(Compact{Revision{2}})}) {
        EXPECT_EQ(copy_.apply(other).code, Code::permission_denied);
        EXPECT_THAT(copy_.check_permission(other).error().message, ::testing::HasSubstr("follows an etcd"));
    }
    ASSERT_EQ(step({finish}), Code::ok);
    copy_.advance(seconds{109});
    EXPECT_EQ(copy_.apply(put("b", "w")), ok(3));
    copy_.advance(seconds{110});
    EXPECT_THAT(everything(copy_), ::testing::ElementsAre("b=w 3/3/1"));
}

TEST_F(Migrating, OnlyTheLatestRunOpensTheStoreAndOnlyOnceItIsVerified) {
    EXPECT_EQ(step({finish}), Code::name_not_found);
    EXPECT_EQ(step({.kind = verify, .revision = Revision{2}}), Code::future_revision);
    ASSERT_EQ(step({.kind = verify, .revision = Revision{1}}), Code::ok);
    ASSERT_EQ(step({.kind = begin, .run = run + 1}), Code::ok);
    EXPECT_EQ(step({finish}), Code::name_not_found) << "a new run takes the verification back";
    ASSERT_EQ(step({.kind = verify, .run = run + 1, .revision = Revision{1}}), Code::ok);
    EXPECT_EQ(step({.kind = finish, .run = run}), Code::name_not_found);
    EXPECT_EQ(step({.kind = begin, .source = source + 1}), Code::name_exists);
    EXPECT_EQ(step({.kind = finish, .run = run + 1}), Code::ok);
    EXPECT_EQ(step({begin}), Code::name_exists);
}

TEST_F(Migrating, BeginsOnlyInAStoreThatWasNeverWritten) {
    for (const Command& write : {put("a", "v"), command(LeaseGrant{LeaseId{6}, std::chrono::seconds{5}})}) {
        copy_ = Machine();
        copy_.apply(write);
        EXPECT_EQ(step({begin}), Code::name_exists);
    }
}

TEST_F(Migrating, AWatchSeesNoLoadedRecord) {
    copy_.retain_events_from({Revision{2}});
    ASSERT_EQ(step({.kind = load, .revision = Revision{9}, .records = {event("a", 2, 5, 3)}}), Code::ok);
    EXPECT_EQ(copy_.first_held_event(), EventPosition::after(Revision{9}));
}

}  // namespace
}  // namespace kvbus::machine
