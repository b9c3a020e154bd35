#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "kvctl/undo/outcome.h"
#include "kvctl/undo/plan.h"
#include "machine/past_ttl.h"

namespace kvbus::kvctl {
namespace {

using namespace std::chrono_literals;

TEST(RevertPlan, LeavesOutEphemeralKeysUnlessTheyAreIncluded) {
    const KeyValue plain, leased{.lease = LeaseId{1}}, ended{.lease = LeaseId{2}}, timed{.ttl = 1s},
        timed_out{.ttl = machine::ttl_ended}, recreated{.create_revision = Revision{9}};
    const auto none = std::nullopt;
    using enum Omission;
    const std::vector<std::pair<Change, std::optional<Omission>>> cases{
        {{plain, plain}, none},       {{plain, none}, none},           {{none, plain}, none},
        {{plain, leased}, none},      {{timed, plain}, none},          {{none, timed}, none},
        {{leased, none}, live},       {{leased, leased}, live},        {{leased, plain}, live},
        {{timed, leased}, live},      {{timed, none}, live},           {{timed, timed_out}, live},
        {{none, leased}, released},   {{recreated, leased}, released}, {{none, ended}, expired},
        {{none, timed_out}, expired}, {{plain, timed_out}, expired}};
    for (int row = 0; const auto& each : cases) {
        SCOPED_TRACE(row++);
        const auto omission_with = [&](Inclusions included) {
            RevertPlan plan{.changes = {each.first}};
            if (auto& wanted = plan.changes.front().target) wanted->value = "old";
            spare_ephemeral_keys(plan, {{leased.lease, 1s}}, included);
            EXPECT_EQ(plan.changes.size() + plan.omitted.size(), 1U);
            return plan.omitted.empty() ? std::nullopt : std::optional(plan.omitted.begin()->first);
        };
        const bool has_ended = each.second == expired;
        EXPECT_EQ(omission_with({}), each.second);
        EXPECT_EQ(omission_with({.live = has_ended, .expired = !has_ended}), each.second);
        EXPECT_EQ(omission_with({.live = !has_ended, .expired = has_ended}), std::nullopt);
    }
}

TEST(RevertPlan, WarnsIfARestoredKeyMayHaveExpired) {
    const RevertPlan plan{
        .changes = {{{}, KeyValue{.key = "a"}}, {{}, KeyValue{.key = "b", .ttl = machine::ttl_unknown}}}};
    EXPECT_THAT(plan_warnings(plan),
                testing::ElementsAre(testing::HasSubstr("1 key had a TTL, such as \"b\"")));
    const KeyValue unknown{.ttl = machine::ttl_unknown},
        leased{.lease = LeaseId{1}, .ttl = machine::ttl_unknown};
    EXPECT_THAT(plan_warnings({.changes = {{KeyValue{}, unknown}, {{}, leased}}}), testing::IsEmpty());
}

TEST(RevertPlan, WarnsIfAKeyBecomesPermanent) {
    const KeyValue plain, leased{.lease = LeaseId{1}}, timed{.ttl = 1s};
    const RevertPlan plan{
        .changes = {
            {timed, plain}, {timed, timed}, {timed, leased}, {timed, {}}, {plain, plain}, {{}, plain}}};
    EXPECT_THAT(plan_warnings(plan),
                testing::ElementsAre(testing::StartsWith("the TTL of 1 key is removed")));
}

TEST(RevertPlan, AnIncludedExpiredKeyComesBackPermanent) {
    const KeyValue ended{.lease = LeaseId{2}}, timed_out{.ttl = machine::ttl_ended}, timed{.ttl = 1s};
    RevertPlan plan{.changes = {{{}, ended}, {{}, timed_out}, {KeyValue{}, ended}, {{}, timed}}};
    spare_ephemeral_keys(plan, {}, {.expired = true});
    ASSERT_EQ(plan.changes.size(), 3U) << "the third key is as wanted already";
    EXPECT_TRUE(is_same_state(plan.changes[0].target, KeyValue{}));
    EXPECT_TRUE(is_same_state(plan.changes[1].target, KeyValue{}));
    EXPECT_TRUE(is_same_state(plan.changes[2].target, timed));
    EXPECT_FALSE(is_same_state(ended, KeyValue{}));
    EXPECT_FALSE(is_same_state(timed, KeyValue{}));
}

TEST(RevertPlan, KeepsItsGuardUnlessALiveKeyIsSpared) {
    const auto is_guarded = [](const Change& change) {
        RevertPlan plan{.guard = RevertPlan::Guard{}, .changes = {change}};
        spare_ephemeral_keys(plan, {}, {});
        return plan.guard.has_value();
    };
    EXPECT_FALSE(is_guarded({KeyValue{.lease = LeaseId{1}}, {}}));
    EXPECT_TRUE(is_guarded({{}, KeyValue{.lease = LeaseId{1}}}));
}

TEST(RevertPlan, TellsWhatIsLeftInAFewWords) {
    using enum NearbyAction::Relation;
    RevertPlan plan{.nearby = {{Revision{7}, "unrelated", same_time}}};
    plan.omit(Omission::bookkeeping, {KeyValue{.key = "lease"}, {}});
    EXPECT_EQ(what_is_left(plan), "");
    for (const char* key : {"a", "b", "c", "d", "e", "f"})
        plan.omit(Omission::conflict, {KeyValue{.key = key}, {}});
    plan.nearby.insert(plan.nearby.end(), {{Revision{8}, "rest", same_action},
                                           {Revision{9}, "teardown", probably_same_mistake}});
    EXPECT_EQ(what_is_left(plan),
              "Left out: 6 keys with later changes: a, b, c, d, e and 1 more. "
              "Left out, since it was not asked for: action 8, rest; action 9, teardown.");
}

TEST(RevertPlan, IsBlockedOnlyByOmissionsThatWouldHarmOthers) {
    using enum Omission;
    const std::set blocking{conflict, retired_key, retired_version, taken}, routine{bookkeeping, managed};
    for (const Omission reason : {conflict, live, released, expired, unrecorded, bookkeeping, managed, unsafe,
                                  retired_key, retired_version, ownerless, taken}) {
        RevertPlan plan;
        plan.omit(managed, {KeyValue{}, {}});
        plan.omit(reason, {KeyValue{}, {}});
        EXPECT_EQ(plan.is_blocked(), blocking.contains(reason)) << omission_text(reason, 1);
        EXPECT_EQ(plan.leaves_out_objects(), !routine.contains(reason)) << omission_text(reason, 1);
    }
}

}  // namespace
}  // namespace kvbus::kvctl
