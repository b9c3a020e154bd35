// Tests how Watches spreads its work over iterations, and that no budget changes the events.
#include <gtest/gtest.h>

#include "base/random.h"
#include "node/reads/watches.h"
#include "unit/node/fake_ports.h"
#include "wire/limits.h"

namespace kvbus::node::testing {
namespace {

// Checks each reply against all changes that were ever made.
class WatchedMap {
  public:
    struct Client {
        std::string key, range_end;
        wire::WatchRequest request{.from = Revision{2}};
        bool is_asking = false;
        std::size_t events = 0;
        Code code = Code::ok;  // The last reply had this code.
    };

    explicit WatchedMap(const WatchPace& pace = {}) : watches({100'000, 1 << 20, pace}) {}

    void write(machine::Change change, bool is_lost = false) {
        const Revision first = end();
        (void)map.apply(machine::without_session(std::move(change)));
        std::uint64_t index = 0;
        map.visit_events(first, [&](const machine::Event& event) {
            WatchEvent& kept = changes_[{first, index}] = {event.is_put, owned(event.record), {}};
            if (event.previous) kept.previous = owned(*event.previous);
            if (!is_lost) watches.on_change(event, index);
            ++index;
            return true;
        });
        if (is_lost) watches.restart(first);
    }
    void fill(int keys) {
        for (int i = 0; i < keys; ++i)
            write(machine::Put{"k" + std::to_string(i), "v"});
    }

    std::size_t watch(std::string key, std::string range_end, Revision from) {
        clients.push_back({std::move(key), std::move(range_end), {.from = from}});
        ask(clients.size() - 1);
        return clients.size() - 1;
    }
    void ask(std::size_t id, Duration timeout = std::chrono::minutes{1}) {
        wire::WatchRequest request = clients[id].request;
        request.key = clients[id].key;
        request.range_end = clients[id].range_end;
        clients[id].is_asking =
            watches.add({.id = id, .type = wire::RequestType::watch}, now_ + timeout, request);
    }

    // Returns the number of replies.
    std::size_t turn() {
        now_ += std::chrono::milliseconds{1};
        watches.answer(now_, map, answers_);
        answers_.flush();
        const auto replies = std::exchange(port_.by_address[""], {});
        for (const wire::Reply& reply : replies)
            receive(clients.at(reply.head.id), reply);
        return replies.size();
    }
    // Returns the number of iterations.
    int settle() {
        int turns = 0;
        for (; watches.deadline() <= now_ && turns < 100'000; ++turns)
            turn();
        return turns;
    }
    void stop_reading() { port_.deaf.insert(""); }
    void refuse_all() { watches.refuse_all({Code::unavailable, "refused"}, answers_); }
    [[nodiscard]] Revision end() const { return Revision{map.revision().value + 1}; }

    machine::Machine map;
    Watches watches;
    std::vector<Client> clients;

  private:
    void receive(Client& client, const wire::Reply& reply) {
        ASSERT_TRUE(std::exchange(client.is_asking, false)) << "answered twice";
        const auto* error = std::get_if<Error>(&reply.body);
        client.code = error ? error->code : Code::ok;
        if (!error) return check(client, std::get<wire::WatchReply>(reply.body));
        if (error->code != Code::compacted) return;
        ASSERT_LE(client.request.from, map.compacted());
        client.request.from = Revision{error->first_revision};
        client.request.offset = 0;
    }

    void check(Client& client, const wire::WatchReply& reply) {
        wire::WatchRequest& request = client.request;
        const WatchPosition from{request.from, request.offset}, next{reply.next, reply.next_offset};
        ASSERT_TRUE(from <= next && (changes_.contains(next) || next == WatchPosition{end()}));
        auto got = reply.events.begin();
        for (auto at = changes_.lower_bound(from); at != changes_.end() && at->first < next; ++at) {
            if (!machine::KeySpan{client.key, client.range_end}.contains(at->second.kv.key)) continue;
            WatchEvent wanted = at->second;
            if (wanted.is_put ? request.no_put : request.no_delete) continue;
            if (!request.prev_kv) wanted.previous.reset();
            if (request.keys_only) wanted.kv.value.clear();
            if (request.keys_only && wanted.previous) wanted.previous->value.clear();
            ASSERT_TRUE(got != reply.events.end()) << "an event is lost";
            ASSERT_TRUE(got->kv == wanted.kv && got->previous == wanted.previous) << "another event";
            ++got;
        }
        ASSERT_TRUE(got == reply.events.end()) << "too many events";
        ASSERT_TRUE(request.bytes_max != 1 || reply.events.size() <= 1);
        client.events += reply.events.size();
        request.from = reply.next;
        request.offset = reply.next_offset;
    }

    std::map<WatchPosition, WatchEvent> changes_;
    FakeReplies port_;
    Answers answers_{port_, 1, 1};
    Instant now_;
};

void write_at_random(WatchedMap& bed, Random& random) {
    const std::string key{"abc"[random.below(3)], "01234"[random.below(5)]};
    if (random.chance(0.01))
        return bed.write(machine::Compact{Revision{random.between(1, bed.map.revision().value)}});
    if (random.chance(0.1)) return bed.write(machine::Delete{key, "d"});
    bed.write(machine::Put{key, std::string(random.below(400), 'v')}, /*is_lost=*/random.chance(0.01));
}

void ask_at_random(WatchedMap& bed, std::size_t id, Random& random) {
    wire::WatchRequest& request = bed.clients[id].request;
    if (random.chance(0.05))
        request = {.from = Revision{random.between(1, bed.map.revision().value)}, .offset = random.below(3)};
    for (bool* option :
         {&request.prev_kv, &request.keys_only, &request.no_put, &request.no_delete, &request.no_wait})
        *option = random.chance(0.1);
    request.bytes_max = random.chance(0.7) ? 0 : 1 + 500 * random.below(2);
    bed.ask(id, std::chrono::milliseconds{random.between(1, 20)});
}

TEST(WatchPace, NoBudgetLosesRepeatsOrReordersAnEvent) {
    for (std::uint64_t seed = 1; seed <= 40 && !HasFailure(); ++seed) {
        SCOPED_TRACE(seed);
        Random random(seed);
        const auto up_to_bits = [&](std::uint64_t bits) { return std::uint64_t{1} << random.below(bits); };
        WatchedMap bed({up_to_bits(20), up_to_bits(20), up_to_bits(10), up_to_bits(6)});
        for (int i = 0; i < 5; ++i)
            bed.clients.insert(bed.clients.end(),
                               {{"a1", ""}, {"b", "c"}, {"a2", "c1"}, {"a", "z"}, {"x", ""}});
        for (int step = 0; step < 300; ++step) {
            for (std::size_t id = 0; id < bed.clients.size(); ++id) {
                if (!bed.clients[id].is_asking && random.chance(0.5)) ask_at_random(bed, id, random);
            }
            while (random.chance(0.5))
                write_at_random(bed, random);
            if (random.chance(0.005)) bed.refuse_all();
            bed.turn();
        }
        for (int turns = 0; turns < 10'000 && bed.watches.deadline() != never; ++turns)
            bed.turn();
        EXPECT_EQ(bed.watches.size(), 0U);
        EXPECT_TRUE(std::ranges::none_of(bed.clients, &WatchedMap::Client::is_asking));
    }
}

TEST(WatchPace, WatchesThatAreBehindShareAScanAndHoldUpNoNews) {
    WatchedMap bed({.work_per_stage = 50'000, .recent_revisions = 10});
    bed.fill(5'000);
    bed.turn();  // the iteration that follows many writes gives a scan more
    const std::size_t caught_up = bed.watch("news", "", bed.end());
    for (std::uint64_t i = 0; i < 100; ++i)
        bed.watch("k" + std::to_string(4'000 + i), "", Revision{2 + i});
    EXPECT_EQ(bed.turn() + bed.turn(), 0U);
    bed.write(machine::Put{"news", "v"});
    const std::size_t recent = bed.watch("news", "", bed.map.revision());
    EXPECT_EQ(bed.turn(), 2U);
    EXPECT_EQ(bed.clients[caught_up].events + bed.clients[recent].events, 2U);
    EXPECT_LE(bed.settle(), 20) << "a scan for each would take 600 turns";
    EXPECT_TRUE(std::ranges::all_of(bed.clients, [](const auto& client) { return client.events == 1; }));
}

TEST(WatchPace, AScanGainsOnSteadyWrites) {
    const std::string value(256, 'v');
    for (const int writes_per_turn : {390, 790, 990, 2'900}) {
        WatchedMap bed;
        const auto write = [&](int keys) {
            for (int i = 0; i < keys; ++i)
                bed.write(machine::Put{"k" + std::to_string(i), value});
        };
        write(10'000);
        bed.turn();
        bed.watch("k", "l", Revision{2});
        bed.clients[0].request.bytes_max = wire::limits::watch_reply_bytes_max;
        constexpr int turns = 16;
        for (int turn = 0; turn < turns; ++turn) {
            write(writes_per_turn);
            bed.turn();
            if (!bed.clients[0].is_asking) bed.ask(0);
        }
        // This ends the scan, and its reply shows how far it has come.
        bed.write(machine::Compact{bed.map.revision()});
        bed.settle();
        EXPECT_GT(bed.clients[0].events, std::size_t{turns} * writes_per_turn) << writes_per_turn;
    }
}

TEST(WatchPace, ALongScanReportsItsProgress) {
    WatchedMap bed({.changes_per_request = 100});
    bed.fill(300);
    bed.watch("rare", "", Revision{2});
    EXPECT_EQ(bed.turn(), 1U);
    EXPECT_EQ(bed.clients[0].request.from, Revision{102});
}

TEST(WatchPace, NewRequestsAtOtherPositionsStarveNoWatch) {
    WatchedMap bed({.work_per_stage = 5'000});
    bed.fill(500);
    bed.watch("k499", "", Revision{250});
    for (int turns = 0; turns < 10; ++turns) {
        bed.watch("x", "", Revision{2});
        bed.watch("x", "", Revision{490});
        bed.turn();
    }
    EXPECT_EQ(bed.clients[0].events, 1U);
}

TEST(WatchPace, ALargeValueForManyLeavesOverTurnsAndHoldsUpNoNews) {
    WatchedMap bed;
    for (int i = 0; i < 200; ++i)
        bed.watch("large", "", bed.end());
    const std::size_t other = bed.watch("news", "", bed.end());
    bed.settle();
    bed.write(machine::Put{"large", std::string(50'000, 'v')});
    bed.write(machine::Put{"news", "v"});
    EXPECT_LE(bed.turn(), 25U);
    EXPECT_EQ(bed.clients[other].events, 1U);
    bed.settle();
    EXPECT_EQ(bed.watches.size(), 0U);
}

TEST(WatchPace, RefusalsToASlowClientLeaveInOneTurn) {
    WatchedMap bed;
    for (int i = 0; i < 200; ++i)
        bed.watch("large", "", bed.end());
    bed.settle();
    bed.stop_reading();
    bed.write(machine::Put{"large", std::string(50'000, 'v')});
    EXPECT_EQ(bed.turn(), 200U);
    EXPECT_EQ(bed.clients.back().code, Code::overloaded);
}

TEST(WatchPace, ALargeDeleteIsCutShortAndItsCompactionEndsNoOtherWatch) {
    WatchedMap bed({.work_per_stage = 5'000});
    bed.fill(1'000);
    const std::size_t all = bed.watch("k", "l", bed.end());
    const std::size_t last = bed.watch("k999", "", bed.end());
    const std::size_t other = bed.watch("x", "", bed.end());
    bed.settle();
    bed.write(machine::Delete{"k", "l"});
    bed.write(machine::Compact{bed.map.revision()});
    bed.settle();
    EXPECT_LT(bed.clients[all].events, 200U);
    EXPECT_EQ(bed.clients[last].events, 1U);
    EXPECT_TRUE(bed.clients[other].is_asking);
    // Nothing retains its events here.
    bed.write(machine::Put{"y", "v"});
    bed.write(machine::Compact{bed.map.revision()});
    for (int batch = 0; batch < 100; ++batch)
        bed.map.advance({});
    bed.ask(all);
    bed.settle();
    EXPECT_EQ(bed.clients[all].code, Code::compacted);
}

}  // namespace
}  // namespace kvbus::node::testing
