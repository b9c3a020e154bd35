// Which client URL of another member a client takes.
#include "client/links/etcd_endpoints.h"

#include <gtest/gtest.h>

namespace kvbus::client {
namespace {

std::string etcd_url_among(const std::string& advertised, const std::string& reached) {
    std::vector<Member> members{{NodeId{1}, "a", "", "", false, "https://a:2379"},
                                {NodeId{2}, "b", "", "", false, advertised}};
    use_etcd_urls(members, NodeId{1}, reached);
    EXPECT_EQ(members[0].client_url, reached);
    return members[1].client_url;
}

TEST(EtcdEndpoints, LoopbackComesLastAndTlsIsNeverGivenUp) {
    EXPECT_EQ(etcd_url_among("https://127.0.0.1:2379,https://b:2379", "https://tunnel:1"), "https://b:2379");
    EXPECT_EQ(etcd_url_among("https://b:2379,http://b:4001", "http://a:4001"), "http://b:4001");
    EXPECT_EQ(etcd_url_among("unix:///run/b,https://b:2379", "ipc:///root"), "https://b:2379");
    EXPECT_EQ(etcd_url_among("http://b:2379", "https://a:2379"), "");
}

}  // namespace
}  // namespace kvbus::client
