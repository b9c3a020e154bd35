// Large reads and removals take many iterations, and other clients are served between them.
#include <gtest/gtest.h>

#include "unit/node/fake_ports.h"

namespace kvbus::node::testing {
namespace {

class LargeRequest : public ::testing::Test {
  protected:
    static constexpr std::uint64_t keys = 200;
    static constexpr LeaseId holder{1};

    LargeRequest() {
        cluster.elect(1);
        write(machine::LeaseGrant{holder, std::chrono::minutes{1}});
        for (std::uint64_t i = 0; i < keys; ++i)
            write(machine::Put{"k" + std::to_string(1000 + i), std::to_string(2000 - i), holder});
    }
    static Config with_small_parts() {
        Config config;
        config.machine.keys_per_part = 2;
        return config;
    }
    void ask(const std::string& client, auto body, std::uint32_t timeout_ms = 0) {
        cluster.request(1, client, {.id = 1, .timeout_ms = timeout_ms, .body = std::move(body)});
    }
    wire::Reply reply_to(const std::string& client) {
        auto replies = cluster.replies(1, client);
        for (int turn = 0; replies.empty() && turn < 1000; ++turn) {
            cluster.step();
            replies = cluster.replies(1, client);
        }
        return replies.at(0);
    }
    void write(machine::Change change) {
        ask("writer", machine::without_session(std::move(change)));
        EXPECT_TRUE(std::holds_alternative<machine::Outcome>(reply_to("writer").body));
    }
    void read_all(const std::string& client, Revision at = {}, std::uint32_t timeout_ms = 0) {
        const machine::RangeQuery by_value{"k", "l", 0, at, SortOrder::ascend, SortTarget::value};
        ask(client, wire::RangeRequest{.query = by_value, .serializable = true}, timeout_ms);
    }
    void ask_page(const machine::RangeQuery& query, wire::RangePaging paging) {
        ask("reader",
            wire::RangeRequest{.query = query,
                               .serializable = true,
                               .paging = std::make_shared<const wire::RangePaging>(std::move(paging))});
    }
    const machine::Machine& map() { return cluster.node(1).machine(); }

    Cluster cluster{3, with_small_parts()};
};

TEST_F(LargeRequest, ReadsAtTheRevisionOfItsStart) {
    const Revision start = map().revision();
    read_all("reader");
    write(machine::Delete{"k", "l"});
    ask("other", wire::RangeRequest{.query = {"x", "y"}});
    reply_to("other");
    ASSERT_TRUE(cluster.replies(1, "reader").empty());

    const wire::Reply reply = reply_to("reader");
    EXPECT_EQ(reply.head.header.revision, start);
    const auto& found = std::get<machine::RangeAnswer>(reply.body);
    EXPECT_EQ(found.kvs.size(), keys);
    EXPECT_TRUE(std::ranges::is_sorted(found.kvs, {}, &KeyValue::value));
}

TEST_F(LargeRequest, APageOfSizesHasTheRevisionOfItsStart) {
    const Revision start = map().revision();
    machine::RangeQuery sizes{"k", "l"};
    sizes.keys_only = true;
    ask_page(sizes, {.with_sizes = true});
    write(machine::Put{"k1199", "longer"});
    ASSERT_TRUE(cluster.replies(1, "reader").empty());

    const wire::Reply reply = reply_to("reader");
    EXPECT_EQ(reply.head.header.revision, start);
    EXPECT_EQ(std::get<machine::RangeAnswer>(reply.body).kvs.back().value, std::string("\0\0\0\4", 4));
}

TEST_F(LargeRequest, ARenewalDoesNotMoveAHoldToALaterRevision) {
    const Revision start = map().revision();
    wire::RangePaging paging{.only_holds = true, .hold = 1, .hold_key = "k", .hold_range_end = "l"};
    for (const char* value : {"second", "third"}) {
        ask_page({"k"}, paging);
        reply_to("reader");
        write(machine::Put{"k1000", value});
    }
    write(machine::Compact{map().revision()});
    paging.only_holds = false;
    paging.continues = true;
    ask_page({"k1000", "", 0, start}, paging);
    EXPECT_EQ(std::get<machine::RangeAnswer>(reply_to("reader").body).kvs.at(0).value, "2000");
}

TEST_F(LargeRequest, ReadsAgainAfterACompactionUnlessItNamedItsRevision) {
    read_all("present");
    read_all("past", map().revision());
    write(machine::Delete{.key = "k1000"});
    write(machine::Compact{map().revision()});
    const wire::Reply reply = reply_to("present");
    EXPECT_EQ(reply.head.header.revision, map().revision());
    EXPECT_EQ(std::get<machine::RangeAnswer>(reply.body).kvs.size(), keys - 1);
    EXPECT_EQ(std::get<Error>(reply_to("past").body).code, Code::compacted);
}

TEST_F(LargeRequest, ReadsOnAfterTheReplyToAWriteHasLeft) {
    read_all("reader");
    std::uint64_t visited_at_reply = 0;
    cluster.reply_port(1).on_send = [&] { visited_at_reply = map().keys_visited(); };
    write(machine::Put{"x", "v"});
    EXPECT_LT(visited_at_reply, map().keys_visited());
}

TEST_F(LargeRequest, SweepsOnAfterTheReplyToAWriteHasLeft) {
    const auto swept = [this, removal = Revision{map().revision().value + 1}] {
        std::size_t events = 0;
        map().visit_events(
            removal, [&](const machine::Event&) { return ++events > 0; }, 0,
            [](const machine::Gap&) { return false; });
        return events;
    };
    std::size_t swept_at_reply = 0;
    cluster.reply_port(1).on_send = [&] { swept_at_reply = swept(); };
    write(machine::Delete{"k", "l"});
    EXPECT_LT(swept_at_reply, swept());
}

TEST_F(LargeRequest, PausesForAWriteAfterASlowTurnButNotForLong) {
    using namespace std::chrono_literals;
    read_all("reader");
    Node& node = cluster.node(1);
    const auto reads_on = [&](Duration begin, Duration took = {}) {
        const std::uint64_t before = map().keys_visited();
        node.turn(cluster.now() + begin);
        node.turn_ended(cluster.now() + begin + took);
        return map().keys_visited() > before;
    };
    EXPECT_TRUE(reads_on(0ms, 4ms));
    EXPECT_TRUE(reads_on(4ms)) << "no write waits";
    ask("writer", machine::without_session(machine::Put{"x", "v"}));
    EXPECT_FALSE(reads_on(5ms));
    EXPECT_EQ(node.deadline(), cluster.now() + 6ms);
    EXPECT_TRUE(reads_on(6ms, 1ms)) << "the write finds no quorum";
    EXPECT_TRUE(reads_on(7ms)) << "that turn was quick";
}

TEST_F(LargeRequest, YieldsBetweenItsPartsAndRestsWhileRepliesPileUp) {
    using namespace std::chrono_literals;
    Node& node = cluster.node(1);
    const Instant now = cluster.now();
    EXPECT_FALSE(node.should_yield(now)) << "there is no long work";
    read_all("reader");
    node.turn(now);
    node.turn_ended(now);
    EXPECT_TRUE(node.should_yield(now));
    EXPECT_LE(node.deadline(), now);

    cluster.reply_port(1).piles_up = true;
    node.turn(now);
    node.turn_ended(now);
    EXPECT_FALSE(node.should_yield(now));
    EXPECT_EQ(node.deadline(), now + 1ms);
}

TEST_F(LargeRequest, ReadsTimesToLive) {
    write(machine::Put{.key = "kz", .ttl = std::chrono::minutes{1}});
    ask("reader", wire::RangeRequest{.query = {"k", "l"}, .with_ttl = true});
    EXPECT_GT(std::get<machine::RangeAnswer>(reply_to("reader").body).kvs.at(keys).ttl.count(), 0);
}

TEST_F(LargeRequest, StopsReadingAtItsTimeout) {
    read_all("reader", {}, 10);
    cluster.step();
    EXPECT_LE(cluster.node(1).deadline(), cluster.now());
    EXPECT_EQ(std::get<Error>(reply_to("reader").body).code, Code::timeout);
}

TEST_F(LargeRequest, DelaysOnlyTheWatchesOfRemovedKeys) {
    const Revision next{map().revision().value + 1};
    ask("all", wire::WatchRequest{.key = "k", .range_end = "l", .from = next, .prev_kv = true});
    ask("between", wire::WatchRequest{.key = "k1100x", .from = next});
    cluster.step();
    write(machine::LeaseRevoke{holder});
    write(machine::Put{"k1100x", "v"});
    EXPECT_EQ(std::get<wire::WatchReply>(reply_to("between").body).events.size(), 1U);
    EXPECT_TRUE(map().unswept_through());

    const auto events = std::get<wire::WatchReply>(reply_to("all").body).events;
    ASSERT_EQ(events.size(), keys + 1);
    EXPECT_EQ(events[keys - 1].previous.value_or(KeyValue{}).value, "1801");
}

TEST_F(LargeRequest, HandsOnALockBeforeTheSweepReachesIt) {
    write(machine::Campaign{"lock", "", holder});
    write(machine::LeaseGrant{LeaseId{2}, std::chrono::minutes{1}});
    ask("waiter", machine::without_session(machine::Campaign{"lock", "", LeaseId{2}}));
    cluster.settle();
    write(machine::LeaseRevoke{holder});
    EXPECT_TRUE(std::holds_alternative<machine::Outcome>(reply_to("waiter").body));
    EXPECT_TRUE(map().unswept_through());
    EXPECT_LE(cluster.node(1).deadline(), cluster.now());
}

}  // namespace
}  // namespace kvbus::node::testing
