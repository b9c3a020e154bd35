#include "kvd/environment.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/nearest_name.h"

namespace kvbus::kvd {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

constexpr std::string_view flags[] = {"name", "data-dir", "listen-client", "initial-cluster", "log-level"};

Result<std::vector<std::string>> unknown(const std::vector<std::string>& environment) {
    return unknown_variables(environment, flags);
}

TEST(Environment, ASlipIsRefusedWithWhatWasMeant) {
    for (const auto& [slip, meant] : {std::pair{"KVD_DATADIR", "KVD_DATA_DIR"},
                                      {"KVD_DATA", "KVD_DATA_DIR"},
                                      {"KVD_NAEM", "KVD_NAME"},
                                      {"KVD_LISTEN_CLIENT_URLS", "KVD_LISTEN_CLIENT"},
                                      {"KVD_INITIAL_CLUSTERS", "KVD_INITIAL_CLUSTER"}}) {
        const auto result = unknown({std::string(slip) + "=x"});
        ASSERT_FALSE(result.ok()) << slip;
        EXPECT_THAT(result.error().message, HasSubstr(std::string("did you mean ") + meant + "?"));
    }
}

TEST(Environment, OthersAreNamedAndHarmless) {
    EXPECT_THAT(
        *unknown({"KVD_VERSION=1", "KVD_NAME=n1", "PATH=/bin", "KVCTL_X=1", "KVD_DATADIR=", "KVD_HOME=/"}),
        ElementsAre("KVD_VERSION", "KVD_HOME"));
}

// As Kubernetes sets them for services called kvd and kvd-peer, and Docker for a linked container.
TEST(Environment, ServicesAreNobodysSlip) {
    EXPECT_THAT(
        *unknown({"KVD_SERVICE_HOST=10.0.0.11", "KVD_SERVICE_PORT=4370", "KVD_SERVICE_PORT_CLIENT=4370",
                  "KVD_PORT=tcp://10.0.0.11:4370", "KVD_PORT_4370_TCP=tcp://10.0.0.11:4370",
                  "KVD_PORT_4370_TCP_PROTO=tcp", "KVD_PORT_4370_TCP_PORT=4370",
                  "KVD_PORT_4370_TCP_ADDR=10.0.0.11", "KVD_PEER_SERVICE_HOST=10.0.0.12",
                  "KVD_PEER_PORT=tcp://10.0.0.12:4371", "KVD_1_PORT_4370_TCP=tcp://172.17.0.2:4370",
                  "KVD_1_NAME=/web/kvd_1", "KVD_ENV_DATA_DIR=/data"}),
        IsEmpty());
    EXPECT_TRUE(is_service_link("KVD_NAME", "/web/kvd"));
    EXPECT_FALSE(is_service_link("KVD_NAME", "n1"));
    EXPECT_FALSE(is_service_link("KVD_DATA_DIR", "/data"));
}

TEST(NearestName, IsNearOrNone) {
    EXPECT_EQ(nearest_name("datadir", flags), "data-dir");
    EXPECT_EQ(nearest_name("--log-levle", flags), "log-level");
    EXPECT_EQ(nearest_name("nonsense", flags), std::nullopt);
    EXPECT_EQ(nearest_name("user", flags), std::nullopt);
    EXPECT_EQ(suggestion("nmae", flags), "; did you mean 'name'?");
    EXPECT_EQ(suggestion("", flags), "");
}

}  // namespace
}  // namespace kvbus::kvd
