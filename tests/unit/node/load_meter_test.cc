// Who causes the load of a member, and who may see that.
#include "node/clients/load_meter.h"

#include <gmock/gmock.h>

#include "unit/node/users_fixture.h"

namespace kvbus::node::testing {
namespace {

using namespace std::chrono_literals;

TEST(LoadPrefix, EndsAtTheSecondSeparatorOrTheOnlyOne) {
    EXPECT_EQ(load_prefix_of("/registry/pods/default/web"), "/registry/pods/");
    EXPECT_EQ(load_prefix_of("session:17"), "session:");
    EXPECT_EQ(load_prefix_of("/config"), "/config");
    EXPECT_EQ(load_prefix_of(std::string(1000, 'k') + "/").size(), 64U);
}

class Load : public ::testing::Test {
  protected:
    void request(std::string_view client, std::string_view key, std::uint64_t bytes) {
        if (!meter_.is_sample()) return;
        ++samples_;
        meter_.add_sample(now_, client, key, bytes);
    }

    LoadMeter meter_;
    Instant now_{1h};
    int samples_ = 0;
};

TEST_F(Load, AQuietMemberCountsExactly) {
    for (int count = 0; count < 80; ++count, now_ += 100ms)
        request("app", "/a/b/c", 100);
    const wire::LoadShare share = meter_.by_prefix(now_).at(0);
    EXPECT_EQ(std::tuple(share.name, share.calls_per_second, share.bytes_per_second),
              std::tuple("/a/b/", 10U, 1000U));
    EXPECT_TRUE(meter_.by_client(now_ + 2 * LoadMeter::period).empty());
}

TEST_F(Load, ABusyMemberEstimatesFromFewSamplesEvenIfItsClientsAlternate) {
    for (int round = 0; round < 100'000; ++round, now_ += 100us) {
        request("small", "/small/1/2", 100);
        request("large", "/large/1/2", 10'000);
    }
    const std::vector<wire::LoadShare> clients = meter_.by_client(now_);
    ASSERT_EQ(clients.size(), 2U);
    EXPECT_EQ(clients[0].name, "large");
    for (const std::vector<wire::LoadShare>& shares : {clients, meter_.by_prefix(now_)}) {
        for (const auto& [share, bytes] : {std::pair(shares.at(0), 10'000.0), {shares.at(1), 100.0}}) {
            EXPECT_NEAR(static_cast<double>(share.calls_per_second), 10'000, 2500) << share.name;
            EXPECT_NEAR(static_cast<double>(share.bytes_per_second) / bytes, 10'000, 2500) << share.name;
        }
    }
    EXPECT_LT(samples_, 3000);

    for (int count = 0; count < 600; ++count, now_ += 100ms)
        request("quiet", "/quiet/1/2", 100);
    EXPECT_EQ(meter_.by_client(now_).at(0).calls_per_second, 10U);
}

TEST_F(Load, ALargeReplyOutweighsManyRequestsAndNamesAreBounded) {
    meter_.add_reply(now_, "lister", "/registry/pods/", 50 << 20);
    for (std::size_t count = 0; count < 3 * LoadMeter::names_max; ++count)
        meter_.add_reply(now_, "host " + std::to_string(count), "k", 1000);
    const std::vector<wire::LoadShare> clients = meter_.by_client(now_);
    EXPECT_EQ(clients.size(), wire::load_shares_max);
    EXPECT_EQ(clients.at(0).name, "lister");
    EXPECT_EQ(clients.at(1).name, "(others)");
}

TEST_F(NodeWithUsers, OnlyRootSeesWhoUsesWhichKeys) {
    ASSERT_EQ(code_of(ask('a', put(1, "app/k", "v").body)), Code::ok);
    const auto of_root = std::get<wire::NodeStatus>(ask('r', wire::StatusRequest{}).body);
    EXPECT_THAT(of_root.load_by_client, ::testing::Contains(::testing::Field(
                                            &wire::LoadShare::name, ::testing::StartsWith("alice at "))));
    EXPECT_EQ(of_root.load_by_prefix.at(0).name, "app/");
    const auto of_user = std::get<wire::NodeStatus>(ask('a', wire::StatusRequest{}).body);
    EXPECT_TRUE(of_user.load_by_client.empty() && of_user.load_by_prefix.empty());
}

}  // namespace
}  // namespace kvbus::node::testing
