// How a node copies the history on disk that it lacks, and syncs it before a snapshot.
// The files have tests of their own.
#include <gmock/gmock.h>

#include "unit/node/scripted_history.h"
#include "unit/node/snapshot_fixture.h"

namespace kvbus::node::testing {
namespace {

// Node 3 always lacks revisions 2 to 8, and rejects each piece of them. Node 2 has the revisions.
class CopiedHistory : public ::testing::Test {
  protected:
    CopiedHistory() {
        joiner.missing = {{.first = Revision{2}, .end = Revision{9}}};
        holder.offered = {0, Revision{2}, Revision{9}, {}, {}, 1, "x"};
        cluster.elect(1);
        cluster.config().history_store = &holder;
        cluster.restart(2);
        cluster.config().history_store = &joiner;
        cluster.config().unrecorded_prefixes = {"secrets/"};
        cluster.restart(3);
        cluster.advance(std::chrono::seconds{3});
    }

    std::size_t rounds_in(std::chrono::seconds time) {
        joiner.queries.clear();
        cluster.advance(time);
        return joiner.asked<FindMissing>().size();
    }

    ScriptedHistory holder, joiner;
    Cluster cluster{3, small_snapshots()};
};

TEST_F(CopiedHistory, LeavesOutWhatThisMemberDoesNotRecord) {
    ASSERT_FALSE(joiner.asked<StorePiece>().empty());
    EXPECT_THAT(joiner.asked<StorePiece>().front().unrecorded_prefixes, ::testing::ElementsAre("secrets/"));
}

TEST_F(CopiedHistory, StoresOnlyAPieceThatItHasAskedFor) {
    const auto stores = [&](std::uint64_t id_offset, std::uint64_t first, std::uint64_t end,
                            const char* bytes) {
        holder.offered = {id_offset, Revision{first}, Revision{end}, {}, {}, 1, bytes};
        joiner.queries.clear();
        cluster.restart(3);
        cluster.advance(std::chrono::seconds{3});
        return !joiner.asked<StorePiece>().empty();
    };
    EXPECT_TRUE(stores(0, 3, 8, "x"));
    EXPECT_FALSE(stores(1000, 2, 9, "x"));
    EXPECT_FALSE(stores(0, 1, 9, "x"));
    EXPECT_FALSE(stores(0, 2, 10, "x"));
    EXPECT_FALSE(stores(0, 5, 5, "x"));
    EXPECT_FALSE(stores(0, 2, 9, ""));
}

TEST_F(CopiedHistory, GoesOnAfterALostPiece) {
    cluster.cut_link(2, 3);
    const std::size_t requests = cluster.sent<wire::HistoryRequest>(3).size();
    cluster.advance(std::chrono::seconds{5});
    ASSERT_GT(cluster.sent<wire::HistoryRequest>(3).size(), requests);
    cluster.heal();
    joiner.queries.clear();
    cluster.advance(std::chrono::seconds{20});
    EXPECT_FALSE(joiner.asked<StorePiece>().empty());
}

TEST_F(CopiedHistory, ASnapshotAwaitsTheSyncOfItsCompactedChangesButNotForEver) {
    holder.is_stalled = joiner.is_stalled = true;
    cluster.request(1, "a", put(1, "a", "v"));
    cluster.request(1, "b", {.id = 1, .body = machine::without_session(machine::Compact{Revision{2}})});
    cluster.request(1, "c", put(1, "c", std::string(20'000, 'v')));
    cluster.advance(std::chrono::seconds{1});
    const auto has_snapshot = [&](int node) { return cluster.disk(node).durable.snapshot.has_value(); };
    EXPECT_TRUE(has_snapshot(1) && !has_snapshot(2) && !has_snapshot(3));
    holder.is_stalled = false;
    cluster.advance(std::chrono::milliseconds{20});
    EXPECT_TRUE(has_snapshot(2) && !has_snapshot(3));
    cluster.advance(std::chrono::seconds{5});
    EXPECT_TRUE(has_snapshot(3));
}

TEST_F(CopiedHistory, RoundsWithoutAGainBecomeRarerUntilThereIsANewLoss) {
    (void)rounds_in(std::chrono::seconds{14});
    EXPECT_EQ(rounds_in(std::chrono::seconds{10}), 0U);
    ++joiner.loss_count;
    EXPECT_EQ(rounds_in(std::chrono::seconds{2}), 3U);
    joiner.missing.clear();
    EXPECT_EQ(rounds_in(std::chrono::seconds{20}), 1U);
}

TEST_F(CopiedHistory, AnExcerptComesInPiecesThatGrowOnAQuickLinkAndLeaveItIdleForHalfOfTheTime) {
    holder.offered = {0, Revision{4}, Revision{9}, {}, {}, 1000, "xyz"};
    joiner.outcome = PieceOutcome::needs_more;
    cluster.set_round_trip(std::chrono::milliseconds{20});
    cluster.restart(3);
    cluster.advance(std::chrono::seconds{3});
    holder.queries.clear();
    cluster.advance(std::chrono::seconds{1});
    const std::vector<wire::HistoryRequest> requests = holder.asked<wire::HistoryRequest>();
    ASSERT_THAT(requests.size(), ::testing::AllOf(::testing::Ge(20U), ::testing::Le(26U)));
    EXPECT_EQ(requests[1].offset, requests[0].offset + 3);
    EXPECT_EQ(requests[1].missing.first, Revision{4});
    EXPECT_EQ(requests[1].bytes_max, wire::history_piece_bytes_max);

    holder.is_stalled = true;
    cluster.advance(std::chrono::milliseconds{200});
    holder.is_stalled = false;
    holder.queries.clear();
    cluster.advance(std::chrono::seconds{1});
    EXPECT_EQ(holder.asked<wire::HistoryRequest>().at(0).bytes_max, wire::history_piece_bytes_max / 2);
}

TEST_F(CopiedHistory, AfterAGainTheSameHolderIsAskedFirstAndMustHaveCarriedOutTheErasures) {
    cluster.request(1, "a", {.id = 1, .body = machine::without_session(machine::Erase{{{"key"}}})});
    joiner.outcome = PieceOutcome::complete;
    cluster.set_round_trip(std::chrono::milliseconds{20});
    cluster.advance(std::chrono::seconds{2});
    const std::size_t sent = cluster.sent<wire::HistoryRequest>(3).size();
    holder.queries.clear();
    EXPECT_GT(rounds_in(std::chrono::seconds{1}), 10U);
    const std::vector<wire::HistoryRequest> requests = holder.asked<wire::HistoryRequest>();
    EXPECT_LE(cluster.sent<wire::HistoryRequest>(3).size() - sent, requests.size() + 1);
    EXPECT_EQ(requests.at(0).erasures, 1U);
}

}  // namespace
}  // namespace kvbus::node::testing
