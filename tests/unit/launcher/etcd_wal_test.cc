#include "launcher/directory/etcd_wal.h"

#include <gtest/gtest.h>

#include "base/random.h"
#include "storage/crc32c.h"

namespace kvbus::launcher {
namespace {

using WalRecords = std::vector<std::pair<int, std::string>>;

std::string number_field(int id, std::uint64_t value) {
    std::string bytes(1, static_cast<char>(id * 8));
    for (; value >= 128; value >>= 7)
        bytes += static_cast<char>(value | 128);
    return bytes + static_cast<char>(value);
}

std::string bytes_field(int id, const std::string& value) {
    std::string bytes = number_field(id, value.size()) + value;
    bytes[0] += 2;
    return bytes;
}

std::string wal_of(const WalRecords& records) {
    std::string wal;
    std::uint32_t crc = 0;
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

TEST(PeerAddress, AnAdvertisementAddsUrlsOrTlsButMovesNothing) {
    EXPECT_TRUE(wire::refines("tcp://a:1 http://a:1,http://b:1", "tcp://b:1"));
    EXPECT_TRUE(wire::refines("tcp://a:1 https://a:1", "tcp://a:1 http://a:1"));
    for (const char* recorded : {"tcp://c:1", "tcp://a:1 http://a:1", "tcp://a:1 http://a:1,http://b:1",
                                 "tcp://a:1 http://a:1,https://b:1", "tcp://a:1 ", ""})
        EXPECT_FALSE(wire::refines("tcp://a:1 http://a:1,http://b:1", recorded)) << recorded;
}

}  // namespace
}  // namespace kvbus::launcher
