// What a member does for the uploader of an off-site copy.
#include <gmock/gmock.h>

#include "unit/node/snapshot_fixture.h"
#include "wire/founding.h"

namespace kvbus::node::testing {
namespace {

using namespace std::chrono_literals;

class Offsite : public Snapshots {
  protected:
    Offsite() {
        cluster.config().founding_id = 1;
        for (const int node : {1, 2, 3})
            cluster.restart(node);
        cluster.elect(1);
        cluster.advance(1s);
    }

    template <class Body>
    Result<Body> ask(int node, const auto& request) {
        cluster.request(node, "uploader", {.id = 1, .body = request});
        cluster.advance(10ms);
        const wire::Reply reply = cluster.replies(node, "uploader").at(0);
        const auto* error = std::get_if<Error>(&reply.body);
        return error != nullptr ? Result<Body>(*error) : std::get<Body>(reply.body);
    }
    void write(int count, int node = 1) {
        for (int i = 0; i < count; ++i) {
            cluster.request(node, "writer", put(++writes_, "k", std::string(256, 'v')));
            cluster.advance(5ms);
        }
    }
    std::uint64_t chosen_after(wire::OffsiteCopy copy) {
        copy.url = "s3://b";
        return ask<wire::NodeStatus>(1, wire::OffsiteReport{copy, 1000ms})->offsite_copies.at(0).uploader;
    }

  private:
    std::uint64_t writes_ = 0;
};

TEST_F(Offsite, AnyMemberServesTheLogFromMemoryAndFromDisk) {
    const wire::LogPlace start{Index{status(1).applied},
                               wire::newest_epoch_of(cluster.node(1).core().membership()).id};
    write(8);
    for (const int node : {1, 2}) {
        for (const std::uint64_t skipped : {0, 7, 8}) {
            const Result<wire::LogPiece> piece =
                ask<wire::LogPiece>(node, wire::LogRequest{{start.index + skipped, start.epoch}});
            ASSERT_TRUE(piece) << piece.error().message;
            EXPECT_EQ(piece->entries.size(), 8 - skipped);
            EXPECT_TRUE(piece->is_complete);
            EXPECT_EQ(piece->state_hash, cluster.node(1).machine().state_hash());
        }
    }
    EXPECT_EQ(ask<wire::LogPiece>(1, wire::LogRequest{{start.index, start.epoch + 1}}).error().code,
              Code::compacted);
    EXPECT_EQ(ask<wire::LogPiece>(1, wire::LogRequest{{start.index + 9, start.epoch}}).error().code,
              Code::compacted);
    write_much();
    write_much();
    EXPECT_EQ(ask<wire::LogPiece>(1, wire::LogRequest{start}).error().code, Code::compacted);
}

TEST_F(Offsite, AMemberThatIsCutOffDoesNotClaimToHaveEverything) {
    cut_off(3);
    cluster.request(3, "uploader", {.id = 1, .timeout_ms = 100, .body = wire::LogRequest{}});
    cluster.advance(200ms);
    EXPECT_TRUE(std::holds_alternative<Error>(cluster.replies(3, "uploader").at(0).body));
}

TEST_F(Offsite, AnUploaderKeepsItsTurnUntilItIsSilentOrFails) {
    EXPECT_EQ(chosen_after({.uploader = 1}), 1U);
    cluster.advance(900ms);
    EXPECT_EQ(chosen_after({.uploader = 2}), 1U);
    cluster.advance(100ms);
    EXPECT_EQ(chosen_after({.uploader = 2}), 2U);
    EXPECT_EQ(chosen_after({.uploader = 2, .is_failing = true}), 2U);
    EXPECT_EQ(chosen_after({.uploader = 1, .is_failing = true}), 2U);
    EXPECT_EQ(chosen_after({.uploader = 1}), 1U);
}

// An erasure says by the retention how long the copy keeps a value.
TEST_F(Offsite, ARestartKeepsTheUrlAndTheRetentionOfEachCopy) {
    const std::vector<wire::OffsiteCopy> told{{.url = "s3://b", .uploader = 1, .retention = 720h + 1ms},
                                              {.url = "file:///with a blank", .uploader = 2}};
    for (const wire::OffsiteCopy& copy : told)
        ASSERT_TRUE(ask<wire::NodeStatus>(2, wire::OffsiteReport{copy, 1000ms}));
    cluster.restart(2);
    const std::vector<wire::OffsiteCopy> kept = status(2).offsite_copies;
    ASSERT_EQ(kept.size(), told.size());
    for (std::size_t index = 0; index < told.size(); ++index) {
        EXPECT_EQ(kept[index].url, told[index].url);
        EXPECT_EQ(kept[index].retention, told[index].retention);
        EXPECT_EQ(kept[index].uploader, 0U);
    }
}

TEST_F(Offsite, TheAgeGrowsFromTheBestReport) {
    chosen_after({.uploader = 1, .age = 60s, .is_age_known = true});
    chosen_after({.uploader = 2, .age = 90s, .is_age_known = true});
    chosen_after({.uploader = 3});
    cluster.advance(2s);
    EXPECT_NEAR(static_cast<double>(status(1).offsite_age_ms), 62'000, 100);
    EXPECT_EQ(status(1).offsite_copies.at(0).uploader, 0U);
}

TEST_F(Offsite, AMemberKnowsOnlyAFewCopies) {
    const auto report = [&](std::size_t number, bool forgets = false) {
        return ask<wire::NodeStatus>(
            1,
            wire::OffsiteReport{{.url = "s3://" + std::to_string(number), .uploader = 1}, 1000ms, forgets});
    };
    for (std::size_t number = 0; number < wire::offsite_copies_max; ++number)
        ASSERT_TRUE(report(number));
    const Result<wire::NodeStatus> refused = report(wire::offsite_copies_max);
    ASSERT_FALSE(refused);
    EXPECT_EQ(refused.error().code, Code::too_large);
    EXPECT_TRUE(report(0));
    EXPECT_TRUE(report(0, true));
    EXPECT_TRUE(report(wire::offsite_copies_max));
}

TEST_F(Offsite, APieceHasOneEpochWhichIncludesTheNoOpsBeforeIt) {
    wire::LogPlace place{Index{status(1).applied},
                         wire::newest_epoch_of(cluster.node(1).core().membership()).id};
    const wire::LogPlace start = place;
    write(2);
    const Index last_write{status(1).applied};
    for (const int node : {1, 2, 3})
        cluster.restart(node);
    cluster.advance(3s);
    write(1);
    const std::uint64_t newest = wire::newest_epoch_of(cluster.node(1).core().membership()).id;
    ASSERT_NE(newest, start.epoch);

    const wire::LogPiece first = *ask<wire::LogPiece>(1, wire::LogRequest{start});
    EXPECT_EQ(first.epoch, start.epoch);
    EXPECT_FALSE(first.is_complete);
    place.index = start.index + first.entries.size();
    EXPECT_EQ(place.index, last_write);
    EXPECT_EQ(ask<wire::LogPiece>(1, wire::LogRequest{{place.index, newest}}).error().code, Code::compacted);
    const wire::LogPiece second = *ask<wire::LogPiece>(1, wire::LogRequest{place});
    EXPECT_EQ(second.epoch, newest);
    EXPECT_EQ(second.founding, first.founding);
    EXPECT_TRUE(second.is_complete);
    EXPECT_EQ(second.entries.at(0).type, raft::EntryType::no_op);
}

TEST_F(Offsite, APieceSaysHowLongTheStateHasNotChanged) {
    write(1);
    cluster.advance(3s);
    EXPECT_NEAR(static_cast<double>(ask<wire::LogPiece>(2, wire::LogRequest{})->idle.count()), 3000, 100);
}

TEST_F(Offsite, ReadersOfTheDiskAreFewAndEachGetsItsOwnEntries) {
    const wire::LogPlace start{Index{status(1).applied},
                               wire::newest_epoch_of(cluster.node(1).core().membership()).id};
    write(12);
    cluster.disk(1).held = true;
    for (std::uint64_t reader = 0; reader <= 16; ++reader)
        cluster.request(1, "reader",
                        {.id = reader, .body = wire::LogRequest{{start.index + reader % 2, start.epoch}}});
    cluster.advance(10ms);
    EXPECT_EQ(error_in(cluster.replies(1, "reader")).code, Code::overloaded);
    cluster.disk(1).held = false;
    cluster.advance(10ms);
    const std::vector<wire::Reply> replies = cluster.replies(1, "reader");
    ASSERT_EQ(replies.size(), 16U);
    for (const wire::Reply& reply : replies)
        EXPECT_EQ(std::get<wire::LogPiece>(reply.body).entries.size(), 12 - reply.head.id % 2);
}

}  // namespace
}  // namespace kvbus::node::testing
