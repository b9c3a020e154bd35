// kvbus-etcd's export in member/snap/db, and the copies of earlier data that it keeps.
#include <fstream>
#include <thread>

#include <gmock/gmock.h>

#include "bolt/etcd/placeholder.h"
#include "bolt/mapped_file.h"
#include "launcher/directory/homes.h"
#include "launcher/exports/exporter.h"
#include "storage/support.h"
#include "unit/node/fake_ports.h"

namespace kvbus::launcher {
namespace {

namespace fs = std::filesystem;
using namespace std::chrono_literals;

std::string content_of(const fs::path& file) {
    return std::string(bolt::MappedFile(file).bytes());
}

// The exporter belongs to node 2 of 3.
class Exports : public testing::Test {
  protected:
    Exports() {
        fs::create_directories(snap);
        std::ofstream(snap / "db") << bolt::placeholder_file();
        EXPECT_TRUE(database.reset(snap));
        cluster.elect(1);
        write("a");
    }

    void write(const std::string& key) {
        cluster.request(1, key, node::testing::put(1, key, "value of " + key));
        run(100ms);
    }
    void run(Duration time) {
        for (const Instant end = cluster.now() + time; cluster.now() < end; cluster.advance(10ms))
            (void)exporter.turn(cluster.now(), cluster.node(2));
    }
    // The clock stands still meanwhile, and the exporter's thread works.
    void wait_until(const std::function<bool()>& is_done) {
        const auto deadline = std::chrono::steady_clock::now() + 1min;
        while (!is_done()) {
            ASSERT_LT(std::chrono::steady_clock::now(), deadline);
            cluster.settle();
            (void)exporter.turn(cluster.now(), cluster.node(2));
            std::this_thread::yield();
        }
    }
    void lose_leader() {
        cluster.cut(2);
        while (cluster.node(2).core().role().leader)
            run(10ms);
    }
    void export_without_leader() {
        lose_leader();
        run(3100ms);
        wait_until([&] { return has_export(); });
    }
    Result<void> stop() { return exporter.export_final_state(cluster.node(2).take_final_state()); }
    [[nodiscard]] bool has_export() const { return DatabaseExport::is_in(snap); }
    [[nodiscard]] std::ptrdiff_t files() const { return std::distance(fs::directory_iterator(snap), {}); }

    storage::TempDir dir;
    const fs::path snap = dir.path() / "snap";
    node::testing::Cluster cluster{3};
    DatabaseExport database;
    Exporter exporter{database, 20s, 3s};
};

TEST_F(Exports, AStopExportsAndNamesItsPlaceInTheLog) {
    const node::LogPosition position = cluster.node(2).log_position();
    EXPECT_FALSE(DatabaseExport::is_being_written(snap));
    ASSERT_TRUE(stop());
    EXPECT_THAT(content_of(snap / "db"), testing::HasSubstr("value of a"));
    EXPECT_TRUE(DatabaseExport::is_being_written(snap));
    const node::LogPosition origin = *DatabaseExport::origin_of(snap);
    EXPECT_EQ(std::tie(origin.cluster, origin.index, origin.epoch),
              std::tie(position.cluster, position.index, position.epoch));
}

TEST_F(Exports, WithoutALeaderOneBeginsAfterTheElectionTimeoutAndEndsWithTheNextLeader) {
    lose_leader();
    EXPECT_LE(exporter.turn(cluster.now(), cluster.node(2)), cluster.now() + 1s);
    run(2900ms);
    EXPECT_EQ(files(), 1);
    run(200ms);
    wait_until([&] { return has_export(); });
    cluster.heal();
    run(1s);
    wait_until([&] { return !has_export(); });
    EXPECT_TRUE(bolt::is_placeholder(content_of(snap / "db")));
}

TEST_F(Exports, AWithdrawnOneIsSoonFollowedByTheNext) {
    export_without_leader();
    database.withdraw();
    ASSERT_FALSE(has_export());
    run(10ms);
    wait_until([&] { return database.ticket_for({}).withdrawals == 2; });  // The exporter's own follows.
    run(3100ms);
    wait_until([&] { return has_export(); });
}

TEST_F(Exports, AStopKeepsACurrentExport) {
    export_without_leader();
    run(5s);
    const std::string before = content_of(snap / "db");
    ASSERT_TRUE(stop());
    EXPECT_TRUE(content_of(snap / "db") == before);
}

TEST_F(Exports, AStopReplacesAnExportThatLacksAWrite) {
    export_without_leader();
    std::optional<node::FinalState> state = cluster.node(2).take_final_state();
    (void)state->machine.apply(machine::without_session(machine::Put{"b", "value of b"}));
    ASSERT_TRUE(exporter.export_final_state(std::move(state)));
    EXPECT_THAT(content_of(snap / "db"), testing::HasSubstr("value of b"));
}

TEST_F(Exports, AStopWithoutATrustedStateLeavesAPlaceholder) {
    export_without_leader();
    EXPECT_EQ(exporter.export_final_state(std::nullopt).error().code, Code::unavailable);
    EXPECT_TRUE(bolt::is_placeholder(content_of(snap / "db")));
}

TEST_F(Exports, OnlyFromTheirLevelOn) {
    std::optional<node::FinalState> state = cluster.node(2).take_final_state();
    state->committed_level.value = machine::level_database_export.value - 1;
    EXPECT_EQ(exporter.export_final_state(std::move(state)).error().code, Code::unsupported);
    state = cluster.node(3).take_final_state();
    state->committed_level = machine::level_database_export;
    EXPECT_TRUE(exporter.export_final_state(std::move(state)));
}

TEST_F(Exports, OneThatMissesItsTimeoutLeavesNoFile) {
    Exporter hasty(database, 1ns, 1s);
    EXPECT_EQ(hasty.export_final_state(cluster.node(2).take_final_state()).error().code, Code::timeout);
    EXPECT_EQ(files(), 1);
}

TEST_F(Exports, AWithdrawalSpoilsEarlierTickets) {
    const DatabaseExport::Ticket ticket = database.ticket_for({});
    database.withdraw();
    {
        Result<ExportFile> file = database.create(10);
        EXPECT_EQ(database.install(*file, ticket).error().code, Code::closed);
    }
    EXPECT_EQ(files(), 1);
    EXPECT_EQ(database.create(std::uint64_t{1} << 60).error().code, Code::no_space);
}

TEST_F(Exports, TheyStayInTheirDirectoryAndReplaceNoOtherDatabase) {
    fs::rename(snap, dir.path() / "moved");
    fs::create_directory(snap);
    ASSERT_TRUE(stop());
    EXPECT_EQ(files(), 0);
    std::ofstream(snap / "restored") << "a restore";
    fs::rename(snap / "restored", dir.path() / "moved/db");
    database.withdraw();
    EXPECT_EQ(content_of(dir.path() / "moved/db"), "a restore");
    EXPECT_EQ(exporter.export_final_state(cluster.node(3).take_final_state()).error().code, Code::io);
}

TEST_F(Exports, AStartKeepsOneOnRequestAndRemovesUnfinishedOnes) {
    ASSERT_TRUE(stop());
    for (const std::string& name :
         {std::string(ExportFile::prefix) + "-1", std::string("db.placeholder-1"), std::string("db.backup")})
        std::ofstream(snap / name) << "bytes";
    ASSERT_TRUE(DatabaseExport().reset(snap, dir.path() / "kept"));
    EXPECT_THAT(content_of(dir.path() / "kept"), testing::HasSubstr("value of a"));
    EXPECT_TRUE(bolt::is_placeholder(content_of(snap / "db")));
    EXPECT_EQ(files(), 2);
}

TEST(FormerData, NoCopyReplacesAnEarlierOne) {
    const storage::TempDir dir;
    const fs::path node = dir.path() / node_name;
    for (const char* content : {"first", "second", "third"}) {
        fs::create_directory(node);
        std::ofstream(node / "CURRENT") << content;
        ASSERT_TRUE(set_aside(node, dir.path()));
    }
    fs::create_directory(node);
    ASSERT_TRUE(set_aside(node, dir.path()));
    EXPECT_FALSE(fs::exists(node));
    std::vector<std::string> kept;
    for (const fs::path& copy : former_copies(dir.path()))
        kept.push_back(content_of(copy / "CURRENT"));
    EXPECT_THAT(kept, testing::ElementsAre("third", "first", "second"));
}

}  // namespace
}  // namespace kvbus::launcher
