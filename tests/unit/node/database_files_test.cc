// Databases in etcd's format that clients read from a node's memory.
#include <optional>
#include <string>

#include <gmock/gmock.h>

#include "unit/node/snapshot_fixture.h"

namespace kvbus::node::testing {
namespace {

class DatabasePieces : public Snapshots {
  protected:
    Result<wire::DatabasePiece> ask(int node, const wire::DatabaseRequest& request) {
        const std::string address = "d" + std::to_string(++requests_);
        cluster.request(node, address, {.id = 1, .timeout_ms = 50, .body = request});
        cluster.advance(std::chrono::milliseconds{100});
        const wire::Reply reply = cluster.replies(node, address).at(0);
        if (const auto* error = std::get_if<Error>(&reply.body)) return *error;
        return std::get<wire::DatabasePiece>(reply.body);
    }
    wire::DatabasePiece first_piece(int node, const wire::DatabaseRequest& request) {
        for (int tries = 0; tries < 100; ++tries)
            if (Result<wire::DatabasePiece> piece = ask(node, request); piece && piece->file_bytes > 0)
                return *piece;
        ADD_FAILURE() << "the file is never laid out";
        return {};
    }

  private:
    int requests_ = 0;
};

TEST_F(DatabasePieces, MayBeRepeatedButNotSkipped) {
    write_much();
    const wire::DatabasePiece piece = first_piece(2, {.file = 7});
    EXPECT_EQ(piece.revision, revision(1));
    write_much();
    EXPECT_EQ(ask(2, {.file = 7})->bytes, piece.bytes);
    EXPECT_EQ(ask(2, {7, piece.bytes.size() + 1}).error().code, Code::invalid_argument);
    EXPECT_EQ(ask(2, {7, piece.file_bytes})->bytes, "");
}

TEST_F(DatabasePieces, NeedAQuorumUnlessTheyMayBeStale) {
    write_much();
    cluster.cut(2);
    EXPECT_FALSE(ask(2, {.file = 7}).ok());
    EXPECT_EQ(first_piece(2, {.file = 7, .serializable = true}).revision, revision(2));
}

TEST_F(DatabasePieces, EndWhenASnapshotReplacesTheState) {
    write_much();
    const wire::DatabasePiece piece = first_piece(3, {.file = 7});
    cut_off(3);
    for (int round = 0; round < 4; ++round)
        write_much();
    catch_up(3);
    ASSERT_EQ(status(3).snapshots_installed, 1U);
    EXPECT_THAT(ask(3, {7, piece.bytes.size()}).error().message, ::testing::HasSubstr("replaced its state"));
}

TEST_F(DatabasePieces, AreFewAndExpire) {
    for (std::uint64_t file = 1; file <= 4; ++file)
        ASSERT_TRUE(ask(1, {.file = file}).ok());
    EXPECT_EQ(ask(1, {.file = 5}).error().code, Code::overloaded);
    ASSERT_TRUE(ask(1, {.file = 1, .closes = true}).ok());
    EXPECT_TRUE(ask(1, {.file = 5}).ok());
    EXPECT_FALSE(ask(1, {.file = 6}).ok());
    cluster.advance(std::chrono::minutes{2});
    EXPECT_TRUE(ask(1, {.file = 6}).ok());
}

TEST_F(DatabasePieces, DoNotStarveTheSnapshotsThatTrimTheLog) {
    for (std::uint64_t file = 1; file <= 400; ++file) {
        cluster.request(1, "w", put(file, "k" + std::to_string(file), std::string(256, 'v')));
        cluster.request(
            1, "d", {.id = 1, .body = wire::DatabaseRequest{.file = file / 50, .closes = file % 50 == 49}});
        for (int step = 0; step < 5; ++step)
            cluster.step();
    }
    EXPECT_GT(status(1).snapshot_index, 100U);
}

TEST_F(DatabasePieces, EachReadKeepsTheFileForTwoMoreMinutes) {
    const wire::DatabasePiece piece = first_piece(1, {.file = 7});
    for (int round = 0; round < 2; ++round) {
        cluster.advance(std::chrono::seconds{119});
        EXPECT_TRUE(ask(1, {7, piece.bytes.size()}).ok());
    }
}

}  // namespace
}  // namespace kvbus::node::testing
