#include "node/membership/newcomer.h"

#include <chrono>
#include <utility>

#include <gtest/gtest.h>

namespace kvbus::node {
namespace {

constexpr NodeId me{1}, second{2}, third{3};
const raft::Membership founders{.voters = {me, second, third}};
constexpr Instant noon = Instant{} + std::chrono::hours{1};

Newcomer newcomer_with(const raft::Boot& boot) {
    raft::Config config;
    config.self = me;
    config.election_timeout_max = std::chrono::seconds{1};
    return {config, boot};
}

raft::Message request_from_log_of(std::uint64_t entries, std::uint64_t term = 2) {
    const raft::EntryId last = entries > 0 ? raft::EntryId{Term{term}, Index{entries}} : raft::EntryId{};
    return {.term = Term{9}, .body = raft::VoteRequest{.last = last}};
}

TEST(Newcomer, VotesForThoseWhoHaveNothingEither) {
    Newcomer newcomer = newcomer_with({});
    EXPECT_TRUE(newcomer.has_nothing());
    EXPECT_FALSE(newcomer.passes_over(noon, second, request_from_log_of(0), founders));
}

TEST(Newcomer, VotesForALogOnlyWhenItHearsOfNoLaterOneFromAnybody) {
    Newcomer newcomer = newcomer_with({});
    EXPECT_TRUE(newcomer.passes_over(noon, second, request_from_log_of(5), founders))
        << "the third may have more";
    EXPECT_FALSE(newcomer.passes_over(noon, third, request_from_log_of(6), founders));
    EXPECT_TRUE(newcomer.passes_over(noon, second, request_from_log_of(5), founders));
    EXPECT_FALSE(newcomer.passes_over(noon, second, request_from_log_of(2, 3), founders))
        << "of a later term";
}

TEST(Newcomer, ForgetsWhomItHasNotHeardForLong) {
    Newcomer newcomer = newcomer_with({});
    EXPECT_TRUE(newcomer.passes_over(noon, second, request_from_log_of(5), founders));
    const Instant later = noon + std::chrono::seconds{11};
    EXPECT_TRUE(newcomer.passes_over(later, third, request_from_log_of(6), founders));
}

TEST(Newcomer, HearsEverythingElse) {
    Newcomer newcomer = newcomer_with({});
    EXPECT_FALSE(newcomer.passes_over(noon, second, {.term = Term{3}, .body = raft::Heartbeat{}}, founders));
    EXPECT_FALSE(newcomer.passes_over(noon, second, {.term = Term{3}, .body = raft::Append{}}, founders));
}

TEST(Newcomer, IsNoneOnceItHasStoredAVoteOrAnEntry) {
    raft::Write vote, entry, term;
    vote.hard_state = raft::HardState{.term = Term{1}, .vote = NodeId{1}, .commit = {}};
    entry.append.emplace_back();
    term.hard_state = raft::HardState{.term = Term{1}, .vote = {}, .commit = {}};
    for (const auto& [write, stays_new] : {std::pair{&vote, false}, {&entry, false}, {&term, true}}) {
        Newcomer newcomer = newcomer_with({});
        newcomer.will_store(*write);
        EXPECT_EQ(newcomer.has_nothing(), stays_new);
        EXPECT_EQ(newcomer.passes_over(noon, second, request_from_log_of(1), founders), stays_new);
    }
}

TEST(Newcomer, IsNoneWithAnythingOnItsDisk) {
    raft::Boot entries, compacted, voted;
    entries.entries.emplace_back();
    compacted.base = {Term{1}, Index{7}};  // all of it applied, and covered by a snapshot
    voted.hard_state.vote = second;
    for (const auto* boot : {&entries, &compacted, &voted})
        EXPECT_FALSE(newcomer_with(*boot).has_nothing());
}

}  // namespace
}  // namespace kvbus::node
