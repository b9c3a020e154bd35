// An address at which there was something else before there was a node.
#include <chrono>
#include <optional>
#include <string>

#include "bus/support/raw_connection.h"
#include "system/system_test.h"

namespace kvbus {
namespace {

class EndpointTest : public SystemTest {};

// libzmq gives up an address for good where somebody answers as a gRPC server does.
TEST_F(EndpointTest, ThatSpokeSomethingElseIsConnectedToAgain) {
    harness::Cluster cluster(dir_, {.nodes = 1});
    const std::string url = cluster.client_url(0);
    std::optional<bus::test::RawListener> stranger(cluster.client_port(0));
    Client client({.endpoints = {url}, .timeout = std::chrono::seconds{30}});
    {
        bus::test::RawConnection connection = stranger->accept();
        (void)connection.send(std::string(64, '\0'));
        ASSERT_TRUE(connection.closed_by_peer());
    }
    stranger.reset();
    cluster.start_all();
    put(client, "k", "v");
}

}  // namespace
}  // namespace kvbus
