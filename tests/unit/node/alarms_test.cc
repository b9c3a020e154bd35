// What a node does without room: on its disk, or in its memory.
#include "node/health/alarms.h"

#include <string>

#include <gmock/gmock.h>

#include "machine/machine.h"
#include "unit/node/fake_ports.h"

namespace kvbus::node::testing {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using ::testing::HasSubstr;

machine::Operation part(auto body) {
    return {std::move(body)};
}
const machine::Put a_put{.key = "k", .value = "v"};
const machine::Delete a_delete{.key = "k"};

TEST(MayGrow, EverythingButRemovalsCompactionsAndWhatIsAboutLeasesThatAreThere) {
    using namespace machine;
    for (const Change& grows : {Change{a_put}, Change{Append{"k", "v"}}, Change{Increment{"k"}},
                                Change{LeaseGrant{LeaseId{1}}}, Change{Campaign{"n", "v", LeaseId{1}}}})
        EXPECT_TRUE(may_grow(grows)) << grows.index();
    for (const Change& does_not : {Change{a_delete}, Change{Compact{Revision{2}}},
                                   Change{LeaseRevoke{LeaseId{1}}}, Change{LeaseKeepAlive{LeaseId{1}}}})
        EXPECT_FALSE(may_grow(does_not)) << does_not.index();
}

TEST(MayGrow, ATransactionWithAPutInAnyBranchHoweverDeep) {
    using namespace machine;
    EXPECT_FALSE(may_grow(Txn{}));
    EXPECT_FALSE(may_grow(Txn{.success = {part(a_delete)}, .failure = {part(RangeQuery{.key = "k"})}}));
    EXPECT_TRUE(may_grow(Txn{.success = {part(a_put)}}));
    EXPECT_TRUE(may_grow(Txn{.success = {part(a_delete)}, .failure = {part(Increment{"k"})}}));
    const Txn inner{.failure = {part(a_put)}};
    EXPECT_TRUE(may_grow(Txn{.success = {part(Txn{.failure = {part(inner)}})}}));
}

Disk::Usage free_bytes(std::uint64_t bytes) {
    return {.free_bytes = bytes, .free_files = 1 << 20};
}

TEST(Alarms, DoNotFlapAtTheirLimits) {
    constexpr std::uint64_t gib = 1 << 30;
    Alarms alarms("n1", {.disk_free_min = 1000, .memory_max = 1000});
    alarms.measure({}, free_bytes(1000), 1000);
    EXPECT_TRUE(alarms.list({}).empty());
    alarms.measure({}, free_bytes(999), 1001);
    EXPECT_EQ(alarms.list({}).size(), 2U);
    alarms.measure({}, free_bytes(1049), 951);
    EXPECT_EQ(alarms.list({}).size(), 2U) << "only a little better";
    alarms.measure({}, free_bytes(1050), 950);
    EXPECT_TRUE(alarms.list({}).empty());
    alarms.measure({}, free_bytes(gib), gib);
    ASSERT_EQ(alarms.list(Instant{} + seconds{3}).size(), 1U);
    EXPECT_EQ(alarms.list(Instant{} + seconds{3})[0].age, seconds{3});
}

TEST(Alarms, WithoutAMemoryLimitThereIsNone) {
    Alarms alarms("n1", {});
    alarms.measure({}, free_bytes(0), std::uint64_t{1} << 50);
    EXPECT_TRUE(alarms.list({}).empty());
}

TEST(Alarms, AFilesystemThatTakesFewMoreFilesIsAsFullAsOneThatTakesFewMoreBytes) {
    Alarms alarms("n1", {.disk_free_min = 64 << 20});
    const auto room_with = [&](std::uint64_t files) {
        alarms.measure({}, {.free_bytes = 1 << 30, .free_files = files}, 0);
        return alarms.room();
    };
    EXPECT_EQ(room_with(64), raft::Room::enough);
    EXPECT_EQ(room_with(63), raft::Room::scarce);
    EXPECT_THAT(alarms.list({}).at(0).message, HasSubstr("takes only 63 more files"));
    EXPECT_FALSE(alarms.refusal_by_disk(a_delete));
    EXPECT_TRUE(alarms.refusal_by_disk(a_put));
    EXPECT_EQ(room_with(7), raft::Room::none);
    EXPECT_TRUE(alarms.refusal_by_disk(a_delete));
    EXPECT_EQ(room_with(66), raft::Room::scarce) << "only a little better";
    EXPECT_EQ(room_with(68), raft::Room::enough);
    alarms.measure({}, {.free_bytes = 0, .free_files = 7}, 0);
    EXPECT_THAT(alarms.list({}).at(0).message, HasSubstr("0 MiB of disk left")) << "what there is less of";
}

Config with_little_room() {
    Config config;
    config.memory_limit_bytes = 64 << 10;
    config.machine.history.bytes_max = 1 << 20;
    return config;
}

class Room : public ::testing::Test {
  protected:
    Room() : cluster(3, with_little_room()) { cluster.elect(1); }

    [[nodiscard]] Error refusal_of(int node, const wire::Request& request) {
        cluster.request(node, "c", request);
        cluster.advance(milliseconds{60});
        return error_in(cluster.replies(node, "c"));
    }
    [[nodiscard]] Code code_of(int node, const wire::Request& request) {
        return refusal_of(node, request).code;
    }
    static wire::Request command(machine::Change change) {
        return {.id = 1, .timeout_ms = 0, .body = machine::without_session(std::move(change))};
    }
    void fill() {
        const std::string value(1000, 'v');
        for (int i = 0; i < 200 && code_of(1, put(1, "k" + std::to_string(i), value)) == Code::ok; ++i) {
        }
    }
    void leave_free(std::uint64_t bytes) {
        for (const int node : {3, 2, 1}) {  // the leader knows of the others
            cluster.disk(node).free_bytes = bytes;
            cluster.advance(milliseconds{60});
        }
    }
    [[nodiscard]] std::vector<Alarm> alarms(int node) { return cluster.node(node).alarms(cluster.now()); }

    Cluster cluster;
};

TEST_F(Room, IsMeasuredAnewAfterATurnThoughTheClockStands) {
    Cluster alone(1, with_little_room());
    alone.elect(1);
    alone.advance(seconds{1});
    alone.request(1, "c", put(1, "large", std::string(100 << 10, 'v')));
    alone.node(1).turn(alone.now());
    alone.node(1).persisted(alone.now(), alone.disk(1).finish());
    alone.node(1).turn(alone.now());  // applies it
    alone.request(1, "c", put(2, "one", "more"));
    alone.settle();
    const auto replies = alone.replies(1, "c");
    ASSERT_EQ(replies.size(), 2U);
    EXPECT_FALSE(std::holds_alternative<Error>(replies[0].body));
    EXPECT_EQ(std::get<Error>(replies[1].body).code, Code::no_space);
}

TEST_F(Room, OfMemoryThatIsFullTakesOnlyWhatDoesNotGrow) {
    fill();
    const auto refused = refusal_of(1, put(1, "one", "more"));
    EXPECT_EQ(refused.code, Code::no_space);
    EXPECT_THAT(refused.message, HasSubstr("--memory-limit"));
    EXPECT_EQ(code_of(1, command(machine::LeaseGrant{LeaseId{7}, seconds{9}})), Code::no_space);
    EXPECT_EQ(code_of(1, command(machine::Txn{.failure = {part(a_put)}})), Code::no_space);
    EXPECT_EQ(code_of(2, put(1, "one", "more")), Code::no_space) << "a follower's memory is as full";
    ASSERT_EQ(alarms(1).size(), 1U);
    EXPECT_EQ(alarms(1)[0].type, "MEMORY");
    EXPECT_EQ(cluster.node(1).status(cluster.now()).alarms.size(), 1U);

    EXPECT_EQ(code_of(1, get(1, "k0")), Code::ok);
    EXPECT_EQ(code_of(1, command(machine::Txn{.success = {part(machine::Delete{.key = "k0"})}})), Code::ok);
    EXPECT_EQ(code_of(1, command(machine::Delete{.key = "k", .range_end = "l"})), Code::ok);
    cluster.advance(seconds{1});
    EXPECT_EQ(cluster.node(1).machine().history_bytes(), 0U) << "what was removed yields to the limit";
    EXPECT_TRUE(alarms(1).empty()) << "by itself, though nobody writes";
    EXPECT_TRUE(alarms(2).empty());
    EXPECT_EQ(code_of(1, put(1, "one", "more")), Code::ok);
}

TEST_F(Room, OfMemoryThatNothingCanGiveBackCausesNoEntries) {
    fill();
    cluster.advance(seconds{1});
    const auto last = cluster.node(1).status(cluster.now()).last;
    cluster.advance(seconds{3});
    EXPECT_EQ(cluster.node(1).status(cluster.now()).last, last);
}

TEST_F(Room, OnTheDiskBelowItsFloorIsKeptForWhatDoesNotGrow) {
    ASSERT_EQ(code_of(1, put(1, "k", "v")), Code::ok);
    leave_free(32 << 20);  // the floor is 64 MiB
    EXPECT_EQ(code_of(1, put(1, "k", "v")), Code::no_space);
    EXPECT_EQ(code_of(1, command(a_delete)), Code::ok);
    EXPECT_EQ(code_of(1, command(machine::Compact{Revision{2}})), Code::ok);
    ASSERT_EQ(alarms(1).size(), 1U);
    EXPECT_EQ(alarms(1)[0].type, "NOSPACE");
    leave_free(15 << 20);
    EXPECT_EQ(code_of(1, command(a_delete)), Code::no_space) << "the last of it is for the node itself";
    leave_free(1 << 30);
    cluster.advance(milliseconds{100});
    EXPECT_TRUE(alarms(1).empty());
}

}  // namespace
}  // namespace kvbus::node::testing
