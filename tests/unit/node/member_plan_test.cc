// What each change of members makes of a membership, and when it is refused.
#include "node/membership/member_plan.h"

#include <set>

#include <gmock/gmock.h>

#include "raft/membership.h"
#include "wire/limits.h"

namespace kvbus::node {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

constexpr NodeId one{1}, two{2}, three{3}, four{4}, five{5};

std::string url_of(std::uint64_t node) {
    return "tcp://10.0.0." + std::to_string(node) + ":4371";
}

class MemberPlan : public ::testing::Test {
  protected:
    MemberPlan() {
        std::vector<Member> founders;
        for (const NodeId node : {one, two, three})
            founders.push_back({node, "n" + std::to_string(node.value), url_of(node.value)});
        now = wire::founding_membership(founders);
    }
    [[nodiscard]] static MemberChange adding(NodeId node) {
        return {.kind = MemberChangeKind::add,
                .member = node,
                .name = "n" + std::to_string(node.value),
                .peer_url = url_of(node.value)};
    }
    Result<std::optional<raft::Membership>> plan(const MemberChange& change) const {
        return node::plan(now, change, standing(), rules);
    }
    [[nodiscard]] StandingOf standing() const {
        return [this](NodeId node) {
            return Standing{!away.contains(node), !behind.contains(node), empty.contains(node)};
        };
    }
    void make(const MemberChange& change) {
        const auto made = plan(change);
        ASSERT_TRUE(made.ok()) << made.error().message;
        ASSERT_TRUE(made->has_value());
        now = **made;
    }
    [[nodiscard]] Code refusal(const MemberChange& change) const {
        const auto made = plan(change);
        return made.ok() ? Code::ok : made.error().code;
    }

    raft::Membership now;
    wire::MemberRules rules;
    std::set<NodeId> away;
    std::set<NodeId> behind;
    std::set<NodeId> empty;
};

TEST_F(MemberPlan, ANewOneIsALearnerUntilItHasCaughtUp) {
    make(adding(four));
    EXPECT_THAT(now.learners, ElementsAre(four));
    behind = {four};
    EXPECT_FALSE(with_ready_learners(now, standing()));
    EXPECT_EQ(refusal({.kind = MemberChangeKind::promote, .member = four}), Code::not_caught_up);
    behind = {};
    const auto promoted = with_ready_learners(now, standing());
    ASSERT_TRUE(promoted);
    EXPECT_THAT(promoted->voters, ElementsAre(one, two, three, four));
    EXPECT_THAT(promoted->learners, IsEmpty());
}

TEST_F(MemberPlan, WhoIsToWaitIsPromotedOnRequestOnly) {
    MemberChange add = adding(four);
    add.stays_learner = true;
    make(add);
    EXPECT_FALSE(with_ready_learners(now, standing()));
    make({.kind = MemberChangeKind::promote, .member = four});
    EXPECT_THAT(now.voters, ElementsAre(one, two, three, four));
}

TEST_F(MemberPlan, WhoTakesTheIdOfAnAnnouncedOneNamesItAndMayAskToWait) {
    const MemberChange announcement{.member = four, .name = "announced-4", .peer_url = url_of(4)};
    make(announcement);
    MemberChange add = adding(four);
    add.stays_learner = true;
    make(add);
    EXPECT_THAT(now.learners, ElementsAre(four));
    EXPECT_EQ(wire::decode_directory(now.directory.view())->back().name, "n4");
    EXPECT_FALSE(plan(announcement)->has_value());
    EXPECT_FALSE(with_ready_learners(now, standing()));
}

TEST_F(MemberPlan, WhatIsDoneIsNotDoneAgain) {
    make(adding(four));
    for (const MemberChange& again :
         {adding(four), MemberChange{.kind = MemberChangeKind::promote, .member = one}}) {
        const auto planned = plan(again);
        ASSERT_TRUE(planned.ok()) << planned.error().message;
        EXPECT_FALSE(planned->has_value());
    }
    make({.kind = MemberChangeKind::remove, .member = two});
    EXPECT_EQ(refusal({.kind = MemberChangeKind::remove, .member = two}), Code::ok);
}

// It was started with another address before the cluster could reach it.
TEST_F(MemberPlan, WhoComesAgainIsDescribedAnew) {
    make(adding(four));
    MemberChange again = adding(four);
    again.peer_url = url_of(5);
    make(again);
    EXPECT_THAT(now.learners, ElementsAre(four));
    EXPECT_EQ(wire::decode_directory(now.directory.view())->back().peer_url, url_of(5));
}

TEST_F(MemberPlan, NamesAndAddressesAreOneMembersOnly) {
    MemberChange add = adding(four);
    add.name = "n2";
    EXPECT_EQ(refusal(add), Code::member_exists);
    add.name = "n4";
    add.peer_url = url_of(3);
    EXPECT_THAT(plan(add).error().message, HasSubstr("n3"));
    EXPECT_EQ(refusal({.kind = MemberChangeKind::update, .member = one, .peer_url = url_of(2)}),
              Code::member_exists);
    make({.kind = MemberChangeKind::update, .member = one, .peer_url = url_of(9)});
    EXPECT_THAT(now.voters, ElementsAre(one, two, three));
}

// It was announced, or lost its disk before it voted.
TEST_F(MemberPlan, ALearnerGivesWayToWhoComesInItsName) {
    make(adding(four));
    MemberChange again = adding(five);
    again.name = "n4";
    again.peer_url = url_of(4);
    make(again);
    EXPECT_THAT(now.learners, ElementsAre(five));
    EXPECT_FALSE(was_removed(now, four));
}

TEST_F(MemberPlan, WhoWasRemovedIsRememberedAndDoesNotComeBack) {
    make({.kind = MemberChangeKind::remove, .member = three});
    EXPECT_TRUE(was_removed(now, three));
    EXPECT_FALSE(was_removed(now, four));
    EXPECT_EQ(refusal(adding(three)), Code::member_not_found);
    EXPECT_EQ(refusal({.kind = MemberChangeKind::promote, .member = three}), Code::member_not_found);
    MemberChange under_a_new_id = adding(four);
    under_a_new_id.name = "n3";
    under_a_new_id.peer_url = url_of(3);
    make(under_a_new_id);
}

TEST_F(MemberPlan, OneTakesThePlaceOfAnotherAtOnce) {
    make(adding(four));
    const MemberChange replace{.kind = MemberChangeKind::replace, .member = two, .successor = four};
    behind = {four};
    EXPECT_EQ(refusal(replace), Code::not_caught_up);
    behind = {};
    make(replace);
    EXPECT_THAT(now.voters, ElementsAre(one, three, four));
    EXPECT_EQ(refusal(replace), Code::ok) << "whoever asks again is told that it is done";
}

// Two people replace it at once, or one does so twice: there would be one voter more each time.
TEST_F(MemberPlan, OneIsReplacedOnce) {
    make(adding(four));
    make(adding(five));
    make({.kind = MemberChangeKind::replace, .member = two, .successor = four});
    EXPECT_EQ(refusal({.kind = MemberChangeKind::replace, .member = two, .successor = five}),
              Code::member_not_found);
}

TEST_F(MemberPlan, WhoHasNothingYetIsWaitedForWhenItsVoteIsNeeded) {
    empty = {three};
    EXPECT_EQ(refusal({.kind = MemberChangeKind::remove, .member = two}), Code::unavailable);
    EXPECT_EQ(refusal({.kind = MemberChangeKind::remove, .member = three}), Code::ok);
}

TEST_F(MemberPlan, TheQuorumIsNotGivenAway) {
    away = {three};
    MemberChange remove{.kind = MemberChangeKind::remove, .member = two};
    EXPECT_EQ(refusal(remove), Code::quorum_at_risk);
    remove.is_forced = true;
    EXPECT_EQ(refusal(remove), Code::ok);
    EXPECT_EQ(refusal({.kind = MemberChangeKind::remove, .member = three}), Code::ok);
}

TEST_F(MemberPlan, TheLastVoterStays) {
    make({.kind = MemberChangeKind::remove, .member = two});
    make({.kind = MemberChangeKind::remove, .member = three});
    EXPECT_EQ(refusal({.kind = MemberChangeKind::remove, .member = one, .is_forced = true}),
              Code::invalid_argument);
}

TEST_F(MemberPlan, StrangersCannotBeChanged) {
    for (const auto kind : {MemberChangeKind::remove, MemberChangeKind::promote, MemberChangeKind::update})
        EXPECT_EQ(refusal({.kind = kind, .member = five}), Code::member_not_found);
}

TEST_F(MemberPlan, MembersAndMemoryAreBounded) {
    for (std::uint64_t node = 10; now.learners.size() + 3 < wire::limits::members_max; ++node)
        make(adding(NodeId{node}));
    EXPECT_EQ(refusal(adding(five)), Code::too_large);
    for (std::uint64_t node = 100; node < 300; ++node) {
        make({.kind = MemberChangeKind::remove, .member = now.learners.front()});
        make(adding(NodeId{node}));
    }
    const auto directory = wire::decode_directory(now.directory.view());
    ASSERT_TRUE(directory.ok()) << directory.error().message;
    EXPECT_LE(directory->size(), wire::limits::directory_members_max);
}

TEST_F(MemberPlan, MembersMayMoveToWhereOthersWere) {
    EXPECT_FALSE(with_new_addresses(now, {{.id = one, .peer_url = url_of(2)}}))
        << "n2 is there, as far as known";
    const auto moved =
        with_new_addresses(now, {{.id = one, .peer_url = url_of(2)}, {.id = two, .peer_url = url_of(1)}});
    ASSERT_TRUE(moved);
    EXPECT_EQ(moved->voters, now.voters);
    const auto directory = wire::decode_directory(moved->directory.view());
    ASSERT_TRUE(directory.ok());
    std::vector<std::string> urls;
    for (const wire::MemberRecord& record : *directory)
        urls.push_back(record.name + " " + record.peer_url);
    EXPECT_THAT(urls,
                ::testing::UnorderedElementsAre("n1 " + url_of(2), "n2 " + url_of(1), "n3 " + url_of(3)));
}

TEST_F(MemberPlan, TheRulesOfEtcdApplyOnlyToANewMember) {
    rules = {.learners_max = 1, .needs_spare_vote = true};
    MemberChange learner = adding(four), second = adding(five);
    learner.stays_learner = second.stays_learner = true;
    make(learner);
    EXPECT_EQ(refusal(second), Code::too_large);
    EXPECT_EQ(refusal(adding(five)), Code::ok);
    away = {three};
    EXPECT_EQ(refusal(adding(five)), Code::quorum_at_risk);
    EXPECT_EQ(refusal(learner), Code::ok) << "a repeat, or the claim of the announced place";
    rules = {};
    EXPECT_EQ(refusal(second), Code::ok);
}

TEST_F(MemberPlan, AWitnessStaysOneAndIsNeverAloneOrTwice) {
    for (const NodeId node : {four, five}) {
        MemberChange change = adding(node);
        change.kind = MemberChangeKind::add_witness;
        make(change);
    }
    EXPECT_EQ(refusal(adding(four)), Code::member_exists);
    MemberChange conversion = adding(three);
    conversion.kind = MemberChangeKind::add_witness;
    EXPECT_EQ(refusal(conversion), Code::member_exists);

    now = *with_ready_learners(now, standing());
    EXPECT_THAT(now.learners, ElementsAre(five));
    EXPECT_EQ(refusal({.kind = MemberChangeKind::promote, .member = five}), Code::invalid_argument);
    make({.kind = MemberChangeKind::replace, .member = four, .successor = five});
    EXPECT_THAT(now.witnesses, ElementsAre(five));

    make({.kind = MemberChangeKind::remove, .member = three});
    make({.kind = MemberChangeKind::remove, .member = two});
    EXPECT_EQ(refusal({.kind = MemberChangeKind::remove, .member = one}), Code::invalid_argument);
}

}  // namespace
}  // namespace kvbus::node
