// A database has the state of one moment, whatever the machine does while the file is written.
#include "bolt/etcd/database_writer.h"

#include <map>
#include <string>
#include <vector>

#include <gmock/gmock.h>

#include "base/random.h"
#include "bolt/etcd/snapshot.h"
#include "machine/views/pins.h"
#include "wire/big_endian.h"

namespace kvbus::bolt {
namespace {

using machine::without_session;
using testing::ElementsAre;
using testing::IsEmpty;
using testing::Pair;

class Database : public testing::Test {
  protected:
    Database() { machine_.apply(without_session(machine::LeaseGrant{LeaseId{1}, std::chrono::seconds{60}})); }

    void change(Random& random) {
        const std::string key = "k" + std::to_string(random.below(300));
        const std::string value(random.below(3) * random.below(3000), static_cast<char>(random.next()));
        const std::uint64_t choice = random.below(100);
        if (choice < 70) machine_.apply(without_session(machine::Put{key, value, LeaseId{random.below(2)}}));
        if (choice >= 70 && choice < 90) machine_.apply(without_session(machine::Delete{key, {}}));
        if (choice == 90) machine_.apply(without_session(machine::Delete{key, key + "z"}));
        if (choice == 91) machine_.apply(without_session(machine::Compact{machine_.revision()}));
        if (choice > 91) machine_.defragment(1 << 20);
        machine_.advance({});
    }

    std::string whole_file() {
        DatabaseWriter writer(machine_, 99, {NodeId{1}});
        EXPECT_TRUE(writer.prepare(SIZE_MAX));
        return writer.next(writer.size());
    }

    // As etcd reads it: the last record of each key counts.
    static std::map<std::string, KeyValue> keys_in(const std::string& file, Revision* last = nullptr) {
        std::map<std::string, KeyValue> keys;
        Revision revision;
        const auto visit = [&](std::uint64_t, const machine::Record& record) {
            EXPECT_GE(record.mod_revision, std::exchange(revision, record.mod_revision));
            keys[std::string(record.key)] = machine::owned(record);
            if (record.version == 0) keys.erase(std::string(record.key));
            return Result<void>{};
        };
        EXPECT_TRUE(EtcdSnapshot::open(file, [](auto...) {})->for_each_record(visit).ok());
        if (last != nullptr) *last = revision;
        return keys;
    }

    std::vector<std::pair<std::string, std::string>> items_in(std::string_view bucket) {
        const std::string file = whole_file();
        std::vector<std::pair<std::string, std::string>> items;
        const auto visit = [&](std::string_view key, std::string_view value) {
            items.emplace_back(key, value);
            return Result<void>{};
        };
        EXPECT_TRUE(Reader::open(file)->for_each_in(bucket, visit).ok());
        return items;
    }

    // etcd's form of a revision.
    static std::string position(std::uint64_t main, std::uint64_t sub) {
        std::string bytes(17, '_');
        wire::store_big_endian(bytes.data(), main);
        wire::store_big_endian(bytes.data() + 9, sub);
        return bytes;
    }

    [[nodiscard]] std::map<std::string, KeyValue> present_keys() const {
        std::map<std::string, KeyValue> keys;
        for (const machine::Record& record : machine_.range({"k", "l"}).records)
            keys[std::string(record.key)] = machine::owned(record);
        return keys;
    }

    machine::Machine machine_{{.keys_per_part = 4}};
};

TEST_F(Database, HasOneMomentThroughWritesCompactionsAndDefragmentation) {
    Random random(1);
    for (std::uint64_t round = 1; round <= 40; ++round) {
        for (int step = 0; step < 300; ++step)
            change(random);
        const auto expected = present_keys();
        const Revision revision = machine_.revision();
        std::string file;
        {
            DatabaseWriter writer(machine_, round, {NodeId{1}});
            while (!writer.prepare(1 + random.below(5)))
                change(random);
            while (file.size() < writer.size()) {
                const std::string piece(writer.next(1));
                ASSERT_FALSE(piece.empty()) << "the file ends before its size";
                file += piece;
                for (int step = 0; step < 20; ++step)
                    change(random);
            }
            ASSERT_EQ(file.size(), writer.size());
        }
        Revision last;
        ASSERT_TRUE(keys_in(file, &last) == expected) << "round " << round;
        EXPECT_EQ(last, revision);
        machine_.defragment(UINT32_MAX);
        EXPECT_EQ(machine_.pins().kept_bytes() + machine_.hole_bytes(), 0U);
    }
}

// etcd panics at two records with one position.
TEST_F(Database, NumbersTheChangesOfOneRevisionAndMarksDeletions) {
    using machine::Put;
    machine_.apply(
        without_session(machine::Txn{{}, {{Put{"k1", "v"}}, {Put{"k2", "v"}}, {Put{"k3", "v"}}}, {}}));
    machine_.apply(without_session(machine::Delete{"k1", "k3"}));
    machine_.apply(without_session(Put{"k1", "v"}));
    std::vector<std::string> positions;
    for (const auto& [key, value] : items_in("key"))
        positions.push_back(key);
    EXPECT_THAT(positions, ElementsAre(position(2, 0), position(2, 1), position(2, 2), position(3, 0) + 't',
                                       position(3, 1) + 't', position(4, 0)));
}

// Without these, etcd answers a read of a compacted revision with no key and no error.
TEST_F(Database, NamesTheCompactedRevision) {
    for (const char* value : {"a", "b", "c"})
        machine_.apply(without_session(machine::Put{"k", value}));
    EXPECT_THAT(items_in("meta"), IsEmpty());
    machine_.apply(without_session(machine::Compact{Revision{3}}));
    EXPECT_THAT(items_in("meta"), ElementsAre(Pair("finishedCompactRev", position(3, 0)),
                                              Pair("scheduledCompactRev", position(3, 0))));
}

TEST_F(Database, KeepsItsRevisionWhenTheLastChangeIsCompactedAway) {
    machine_.apply(without_session(machine::Put{"k", "v"}));
    machine_.apply(without_session(machine::Delete{"k", {}}));
    machine_.apply(without_session(machine::Compact{Revision{3}}));
    machine_.advance({});
    const auto items = items_in("key");
    ASSERT_FALSE(items.empty());
    EXPECT_THAT(items.back().first, testing::StartsWith(position(3, 0)));
}

TEST_F(Database, MergesItsRunsOfOldRecords) {
    Random random(2);
    for (int step = 0; step < 30'000; ++step)
        machine_.apply(without_session(machine::Put{"k" + std::to_string(random.next()), "v"}));
    machine_.apply(without_session(machine::Compact{machine_.revision()}));
    for (int step = 0; step < 30'000; ++step)
        machine_.advance({});
    ASSERT_EQ(machine_.history_bytes(), 0U);
    EXPECT_TRUE(keys_in(whole_file()) == present_keys());
}

TEST_F(Database, GivesTheNewestRecordOfAKeyWithATtlALease) {
    machine_.apply(without_session(machine::Put{"k", "old"}));
    machine_.apply(
        without_session(machine::Put{.key = "k", .value = "new", .ttl = std::chrono::seconds{90}}));
    const std::string file = whole_file();
    const auto leases = EtcdSnapshot::open(file, [](auto...) {})->leases;
    ASSERT_EQ(leases.size(), 2U);
    EXPECT_EQ(leases[1].ttl, std::chrono::seconds{90});
    EXPECT_EQ(keys_in(file).at("k").lease, leases[1].id);
}

TEST_F(Database, BecomesUnreadableWhenItKeepsTooMuch) {
    machine_.apply(without_session(machine::Put{"k", std::string(5000, 'v')}));
    DatabaseWriter writer(machine_, 1, {});
    ASSERT_TRUE(writer.prepare(SIZE_MAX));
    machine_.apply(without_session(machine::Delete{"k", {}}));
    machine_.apply(without_session(machine::Compact{machine_.revision()}));
    machine_.advance({});
    EXPECT_GT(machine_.held_bytes(), 5000U);
    machine_.pins().limit(machine_.held_bytes());
    EXPECT_TRUE(writer.view().is_readable());
    machine_.pins().limit(5000);
    EXPECT_FALSE(writer.view().is_readable());
}

}  // namespace
}  // namespace kvbus::bolt
