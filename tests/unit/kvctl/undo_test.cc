#include <gmock/gmock.h>
#include <gtest/gtest.h>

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
        {{plain, plain}, none},          {{plain, none}, none},      {{none, plain}, none},
        {{plain, leased}, none},         {{timed, plain}, none},     {{none, timed}, none},
        {{leased, none}, live},          {{leased, leased}, live},   {{leased, plain}, live},
        {{timed, none}, live},           {{timed, timed_out}, live}, {{none, leased}, released},
        {{recreated, leased}, released}, {{none, ended}, expired},   {{none, timed_out}, expired},
        {{plain, timed_out}, expired}};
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
}

}  // namespace
}  // namespace kvbus::kvctl
