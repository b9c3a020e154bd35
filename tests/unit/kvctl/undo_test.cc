#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "kvctl/undo/kubernetes_layout.h"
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
            if (auto& wanted = plan.changes.front().after) wanted->value = "old";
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

TEST(KubernetesLayout, FindsTheObjectsOfANamespace) {
    const KubernetesNamespace space{"/r/", "specs"};
    for (const std::string folder :
         {"/r/pods/specs/", "/r/services/specs/specs/", "/r/example.com/carts/specs/"})
        EXPECT_EQ(space.folder_of(folder + "web"), folder);
    for (const char* key : {"/r/pods/other/specs", "/r/pods/myspecs/a", "/r/pods/specs2/a",
                            "/r/services/specs/other/a", "/r/example.com/specs/global",
                            "/r/clusterroles/specs", "/r/events/specs/a", "/x/pods/specs/a", "/r/"})
        EXPECT_EQ(space.folder_of(key), std::nullopt) << key;
}

TEST(KubernetesLayout, FindsTheStateBeforeADeletionBegan) {
    const auto version = [](std::uint64_t revision, const std::string& value) {
        return WatchEvent{.is_put = !value.empty(),
                          .kv = {.value = value, .mod_revision = Revision{revision}}};
    };
    const std::string active = "{}",
                      terminating = R"({"metadata":{"deletionTimestamp":"2026-03-10T12:00:00Z"}})";
    const std::vector versions{version(10, active), version(20, terminating), version(30, terminating),
                               version(40, ""), version(50, active)};
    EXPECT_EQ(last_deletion(versions), Revision{40});
    EXPECT_EQ(last_deletion(std::span(versions).first(1)), Revision{});
    for (const auto& [until, intact] :
         std::map<std::uint64_t, std::uint64_t>{{15, 15}, {20, 19}, {45, 19}, {55, 55}})
        EXPECT_EQ(*last_intact(versions, Revision{until}), Revision{intact});
    EXPECT_EQ(last_intact(std::span(versions).subspan(1), Revision{40}).error().code, Code::key_not_found);

    const std::vector encrypted{version(10, "k8s:enc:aescbc:v1:key:data"), version(20, "")};
    EXPECT_EQ(last_intact(encrypted, Revision{20}).error().code, Code::invalid_argument);
    EXPECT_EQ(*last_intact(encrypted, Revision{15}), Revision{15});
}

}  // namespace
}  // namespace kvbus::kvctl
