// How a node copies the history on disk that it lacks, and syncs it before a snapshot.
// The files have tests of their own.
#include <gmock/gmock.h>

#include "base/overloaded.h"
#include "node/history/history_store.h"
#include "unit/node/snapshot_fixture.h"

namespace kvbus::node::testing {
namespace {

// It always lacks revisions 2 to 8, and rejects each piece of them.
class StoreWithGap final : public HistoryStore {
  public:
    [[nodiscard]] Revision end_at_start() const override { return {}; }
    [[nodiscard]] std::chrono::milliseconds time_of_day() const override { return {}; }
    [[nodiscard]] std::uint64_t block_bytes_max() const override { return 0; }
    [[nodiscard]] bool takes_block() const override { return true; }
    void append(wire::HistoryBlock /*block*/) override {}
    void ask(HistoryQuery query) override {
        const Overloaded answer{
            [](FindMissing) -> HistoryAnswer {
                return {std::vector{wire::MissingHistory{.first = Revision{2}, .end = Revision{9}}}};
            },
            [&](const wire::HistoryRequest& request) -> HistoryAnswer {
                wire::HistoryPiece piece = offered;
                piece.id += request.id;
                return {piece};
            },
            [&](const StorePiece& piece) -> HistoryAnswer {
                pieces.push_back(piece);
                return {PieceOutcome::rejected};
            },
            [](SyncFiles synced) -> HistoryAnswer { return {synced}; },
            [](const auto& /*other*/) -> HistoryAnswer { return {std::monostate{}}; }};
        answers_.push_back(std::visit(answer, query));
    }
    [[nodiscard]] std::vector<HistoryAnswer> take_answers() override {
        return is_stalled ? std::vector<HistoryAnswer>{} : std::exchange(answers_, {});
    }
    void erase(const machine::Erasures& /*erasures*/) override {}
    [[nodiscard]] std::uint64_t files_to_erase(std::uint64_t /*erasures*/) const override { return 0; }
    [[nodiscard]] std::uint64_t losses() const override { return 0; }
    [[nodiscard]] std::uint64_t bytes() const override { return 0; }
    void leave_free(std::uint64_t /*bytes*/, bool /*is_urgent*/) override {}

    wire::HistoryPiece offered{0,  Revision{2}, Revision{9}, {},
                               {}, 1,           "x"};  // Its id is added to the request's.
    std::vector<StorePiece> pieces;
    bool is_stalled = false;

  private:
    std::vector<HistoryAnswer> answers_;
};

// Node 3 copies, and node 2 has the revisions.
class CopiedHistory : public ::testing::Test {
  protected:
    CopiedHistory() {
        cluster.elect(1);
        cluster.config().history_store = &holder;
        cluster.restart(2);
        cluster.config().history_store = &joiner;
        cluster.config().unrecorded_prefixes = {"secrets/"};
        cluster.restart(3);
        cluster.advance(std::chrono::seconds{3});
    }

    StoreWithGap holder, joiner;
    Cluster cluster{3, small_snapshots()};
};

TEST_F(CopiedHistory, LeavesOutWhatThisMemberDoesNotRecord) {
    ASSERT_FALSE(joiner.pieces.empty());
    EXPECT_THAT(joiner.pieces.front().unrecorded_prefixes, ::testing::ElementsAre("secrets/"));
}

TEST_F(CopiedHistory, StoresOnlyAPieceThatItHasAskedFor) {
    const auto stores = [&](std::uint64_t id_offset, std::uint64_t first, std::uint64_t end,
                            const char* bytes) {
        holder.offered = {id_offset, Revision{first}, Revision{end}, {}, {}, 1, bytes};
        joiner.pieces.clear();
        cluster.restart(3);
        cluster.advance(std::chrono::seconds{3});
        return !joiner.pieces.empty();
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
    joiner.pieces.clear();
    cluster.advance(std::chrono::seconds{20});
    EXPECT_FALSE(joiner.pieces.empty());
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

}  // namespace
}  // namespace kvbus::node::testing
