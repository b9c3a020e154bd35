#include "launcher/directory/etcd_wal.h"

#include <gtest/gtest.h>

#include "base/random.h"
#include "launcher/directory/stopped_etcd.h"
#include "storage/crc32c.h"
#include "unit/bolt/buckets.h"

namespace kvbus::launcher {
namespace {

using WalRecords = std::vector<std::pair<int, std::string>>;

std::string varint_of(std::uint64_t value) {
    std::string bytes;
    for (; value >= 128; value >>= 7)
        bytes += static_cast<char>(value | 128);
    return bytes + static_cast<char>(value);
}

std::string number_field(int id, std::uint64_t value) {
    return varint_of(static_cast<std::uint64_t>(id) * 8) + varint_of(value);
}

std::string bytes_field(int id, const std::string& value) {
    std::string bytes = number_field(id, value.size()) + value;
    bytes[0] += 2;
    return bytes;
}

// `crc` is the checksum of the earlier files.
std::string wal_of(const WalRecords& records, std::uint32_t crc = 0) {
    std::string wal;
    for (const auto& [type, data] : records) {
        crc = storage::hardware_crc32c(crc, data.data(), data.size());
        const std::string record = number_field(1, type) + number_field(2, crc) + bytes_field(3, data);
        wal.append(1, static_cast<char>(record.size()))
            .append(7, '\0')
            .append(record)
            .append(-record.size() % 8, '\0');
    }
    return wal;
}

WalRecords records_of_a_restore() {
    const auto entry = [](int id, const std::string& json) {
        return number_field(1, 1) + number_field(2, 1) +
               bytes_field(4, number_field(3, id) + bytes_field(4, json));
    };
    return {{4, ""},
            {1, number_field(1, 8) + number_field(2, 99)},
            {5, ""},
            {2, entry(7, R"({"name":"a","peerURLs":["http://a:1"]})")},
            {2, entry(8, R"({"name":"b","peerURLs":["https://b:2","http://b:1"]})")},
            {3, number_field(1, 1)},
            {5, number_field(1, 2)}};
}

TEST(EtcdWal, OnlyAWholeRestoreWithoutFurtherRecordsNamesACluster) {
    WalRecords records = records_of_a_restore();
    const std::string wal = wal_of(records);
    const RestoredCluster cluster = restored_cluster_in(wal + std::string(100, '\0')).value();
    EXPECT_EQ(std::tuple(cluster.id, cluster.own_name, cluster.wal), std::tuple(99U, "b", wal));
    EXPECT_EQ(cluster.members.at("b").text(), "tcp://b:1 http://b:1,https://b:2");
    for (std::size_t size = 0; size < wal.size(); ++size)
        EXPECT_FALSE(restored_cluster_in(wal.substr(0, size))) << size;
    records.emplace_back(3, number_field(1, 2));
    EXPECT_FALSE(restored_cluster_in(wal_of(records)));
    EXPECT_FALSE(restored_cluster_in(empty_etcd_wal()));
}

TEST(EtcdWal, DamageNeverGivesOtherMembers) {
    Random random(1);
    for (int round = 0; round < 5000; ++round) {
        std::string wal = wal_of(records_of_a_restore());
        wal[random.below(wal.size())] = static_cast<char>(random.next());
        const auto cluster = restored_cluster_in(wal);
        ASSERT_TRUE(!cluster ||
                    (cluster->own_name == "b" && cluster->members.at("a").text() == "tcp://a:1 http://a:1"))
            << round;

        // With valid checksums the damage reaches the parsers of the contents.
        WalRecords records = records_of_a_restore();
        records[4].second[random.below(records[4].second.size())] = static_cast<char>(random.next());
        const auto altered = restored_cluster_in(wal_of(records));
        ASSERT_TRUE(!altered || altered->members.contains(altered->own_name)) << round;
    }
}

TEST(EtcdWal, ALaterFileContinuesTheChecksumOfTheEarlierOnes) {
    const auto is_read = [](const std::string& wal) {
        return visit_wal(wal, [](WalRecordType, const bolt::ProtobufFields&) { return true; }) == wal.size();
    };
    const WalRecords records{{crc_record, ""}, {entry_record, number_field(3, 7)}};
    for (const std::uint32_t earlier : {0U, 1U, 0xfedcba98U})
        EXPECT_TRUE(is_read(wal_of(records, earlier))) << earlier;
    EXPECT_FALSE(is_read(wal_of(records, 1) + wal_of(records, 2))) << "only the first record sets it";
}

TEST(PeerAddress, AnAdvertisementAddsUrlsOrTlsButMovesNothing) {
    EXPECT_TRUE(wire::refines("tcp://a:1 http://a:1,http://b:1", "tcp://b:1"));
    EXPECT_TRUE(wire::refines("tcp://a:1 https://a:1", "tcp://a:1 http://a:1"));
    for (const char* recorded : {"tcp://c:1", "tcp://a:1 http://a:1", "tcp://a:1 http://a:1,http://b:1",
                                 "tcp://a:1 http://a:1,https://b:1", "tcp://a:1 ", ""})
        EXPECT_FALSE(wire::refines("tcp://a:1 http://a:1,http://b:1", recorded)) << recorded;
}

// Member 8 has applied the entries through index 5.
class EtcdToTakeOver : public testing::Test {
  protected:
    EtcdToTakeOver() { change_members(1, addition, 8); }

    static constexpr std::uint64_t addition = 0, removal = 1, learner = 3;
    void add_entry(std::uint64_t index, const std::string& data, std::uint64_t type = 0) {
        records_.emplace_back(2, number_field(1, type) + number_field(3, index) + bytes_field(4, data));
    }
    void change_members(std::uint64_t index, std::uint64_t change, std::uint64_t member) {
        add_entry(index, number_field(2, change) + number_field(3, member), 1);
    }
    [[nodiscard]] std::string refusal(const std::string& name = "0-0.wal", std::size_t cut_bytes = 0) const {
        const std::string wal = wal_of(records_), database = bolt::file_with({{"members", {}}});
        const auto cluster = check_stopped_etcd(
            {database, 5, raft_snapshot_, {{name, std::string_view(wal).substr(0, wal.size() - cut_bytes)}}});
        return cluster ? "" : cluster.error().message;
    }

    WalRecords records_{{4, ""}, {1, number_field(1, 8) + number_field(2, 99)}};
    std::string raft_snapshot_;
};

TEST_F(EtcdToTakeOver, MayHaveOnlyHarmlessEntriesBeyondItsDatabase) {
    EXPECT_NE(refusal().find("do not belong together"), std::string::npos);
    add_entry(5, bytes_field(4, "put"));
    add_entry(6, "");
    add_entry(7, bytes_field(2, "PUT") + bytes_field(3, "/0/members/8/attributes"));
    add_entry(8, number_field(1, 77) + bytes_field(10, ""));
    EXPECT_EQ(refusal(), "");
    EXPECT_NE(refusal("0-0.wal", 8).find("torn"), std::string::npos);
    EXPECT_NE(refusal("1-7.wal").find("newer than its database"), std::string::npos);
    for (const std::string& write : {bytes_field(4, "put"), bytes_field(10, number_field(1, 1))}) {
        add_entry(9, write);
        EXPECT_NE(refusal().find("has writes"), std::string::npos);
        records_.pop_back();
    }
}

TEST_F(EtcdToTakeOver, HasNoUnappliedWriteAnywhereInItsLog) {
    const WalRecords applied = records_;
    for (const std::uint64_t written : {6, 7, 8}) {
        records_ = applied;
        for (std::uint64_t index = 5; index <= 8; ++index)
            add_entry(index, index == written ? bytes_field(4, "put") : "");
        EXPECT_NE(refusal().find("has writes"), std::string::npos) << written;
    }
}

TEST_F(EtcdToTakeOver, HasNoOtherVoterOrLearnerInItsRaftSnapshot) {
    constexpr int voters = 1, learners = 2;  // field numbers
    add_entry(5, "");
    for (const int role : {voters, learners}) {
        const std::string snapshot = bytes_field(
            2, bytes_field(1, number_field(voters, 8) + number_field(role, 9)) + number_field(2, 3));
        raft_snapshot_ = number_field(1, storage::hardware_crc32c(0, snapshot.data(), snapshot.size())) +
                         bytes_field(2, snapshot);
        EXPECT_EQ(refusal(), "its cluster has 2 members") << role;
    }
}

TEST_F(EtcdToTakeOver, IsTheOnlyMemberByItsRaftSnapshotAndLog) {
    const std::string snapshot =
        bytes_field(2, bytes_field(1, number_field(1, 8) + number_field(1, 9)) + number_field(2, 3));
    raft_snapshot_ = number_field(1, storage::hardware_crc32c(0, snapshot.data(), snapshot.size())) +
                     bytes_field(2, snapshot);
    change_members(5, removal, 9);
    EXPECT_EQ(refusal(), "");
    add_entry(5, "");  // A later leader has replaced the removal.
    EXPECT_EQ(refusal(), "its cluster has 2 members");
    change_members(4, removal, 9);
    change_members(5, learner, 10);
    EXPECT_EQ(refusal(), "its cluster has 2 members");
    change_members(5, removal, 8);
    EXPECT_NE(refusal().find("was removed"), std::string::npos);
    raft_snapshot_.back() ^= 1;
    EXPECT_NE(refusal().find("is damaged"), std::string::npos);
}

TEST_F(EtcdToTakeOver, MayHaveLoggedReadsButNoChangeOfUsersLeasesOrMembers) {
    add_entry(5, "");
    for (const int read : {3, 1012, 1102, 1106, 1107, 1202}) {
        add_entry(6, bytes_field(100, "header") + bytes_field(read, "request"));
        EXPECT_EQ(refusal(), "") << read;
    }
    const WalRecords harmless = records_;
    for (const int write : {5, 6, 7, 8, 9, 1000, 1100, 1103, 1104, 1200, 1203}) {
        records_ = harmless;
        add_entry(7, bytes_field(100, "header") + bytes_field(write, "request"));
        EXPECT_NE(refusal().find("has writes"), std::string::npos) << write;
    }
    records_ = harmless;
    change_members(7, 2, 8);  // an update of its URLs
    EXPECT_NE(refusal().find("has writes"), std::string::npos);
}

TEST_F(EtcdToTakeOver, HasNoKeyOfApiV2) {
    const WalRecords before = records_;
    for (const char* method : {"PUT", "POST", "QGET"}) {
        records_ = before;
        add_entry(4, bytes_field(2, method) + bytes_field(3, "/1/key"));
        add_entry(5, "");
        EXPECT_EQ(refusal().find("API v2") != std::string::npos, *method == 'P') << method;
    }
    const std::string snapshot = bytes_field(1, R"({"Path":"/1/key"})") +
                                 bytes_field(2, bytes_field(1, number_field(1, 8)) + number_field(2, 3));
    raft_snapshot_ = number_field(1, storage::hardware_crc32c(0, snapshot.data(), snapshot.size())) +
                     bytes_field(2, snapshot);
    EXPECT_NE(refusal().find("API v2"), std::string::npos);
}

}  // namespace
}  // namespace kvbus::launcher
