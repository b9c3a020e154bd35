// On which addresses the HTTP side listens, and what it says when it cannot.
#include "http/listener.h"

#include <fstream>
#include <string>
#include <thread>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <net/if.h>
#include <sched.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <sys/socket.h>
#include <unistd.h>

#include "admin/http_connection.h"
#include "admin/http_server.h"
#include "system/harness/ports.h"

namespace kvbus::admin::test {
namespace {

using testing::HasSubstr;

TEST(Listener, TwoCannotHaveOneAddress) {
    const harness::Port port;
    const auto first = http::Listener::open({"127.0.0.1", port.number()});
    ASSERT_TRUE(first.ok()) << first.error().message;
    const auto second = http::Listener::open({"127.0.0.1", port.number()});
    ASSERT_FALSE(second.ok());
    EXPECT_EQ(second.error().code, Code::in_use);
    EXPECT_THAT(second.error().message, HasSubstr("127.0.0.1:" + std::to_string(port.number()) +
                                                  " (--listen-http): another process"));
}

TEST(Listener, AnAddressOfAnotherMachineMayComeLater) {
    for (const auto& [address, written] : {std::pair{wire::TcpUrl{"192.0.2.1", 4372}, "192.0.2.1:4372"},
                                           {{"2001:db8::1", 4372, true}, "[2001:db8::1]:4372"}}) {
        const auto listener = http::Listener::open(address);
        ASSERT_FALSE(listener.ok());
        EXPECT_EQ(listener.error().code, Code::io);
        EXPECT_THAT(listener.error().message, HasSubstr(written));
        EXPECT_THAT(listener.error().message, HasSubstr("does not have that address now"));
    }
}

// A network that nobody else sees, with nothing but a loopback interface, for the thread that calls it and
// those that it starts. False without the right to have one.
bool have_own_network() {
    if (unshare(CLONE_NEWNET) != 0) return false;
    const int any = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    ifreq loopback{.ifr_ifrn = {"lo"}, .ifr_ifru = {}};
    loopback.ifr_flags = IFF_UP;
    const bool up = ioctl(any, SIOCSIFFLAGS, &loopback) == 0;
    close(any);
    return up;
}

// The same for /etc/hosts.
bool have_own_hosts(const std::string& lines) {
    const std::string file = testing::TempDir() + "kvbus-hosts-" + std::to_string(getpid());
    std::ofstream(file) << lines;
    const bool has = unshare(CLONE_NEWNS) == 0 &&
                     mount(nullptr, "/", nullptr, MS_REC | MS_PRIVATE, nullptr) == 0 &&
                     mount(file.c_str(), "/etc/hosts", nullptr, MS_BIND, nullptr) == 0;
    unlink(file.c_str());
    return has;
}

void expect_served(const std::string& host, bool ipv6, bool by_ipv4, bool by_ipv6) {
    constexpr std::uint16_t port = 4372;
    Published published;
    const auto server = serve_pages({host, port, ipv6}, published);
    ASSERT_TRUE(server.ok()) << server.error().message;
    if (by_ipv4) {
        EXPECT_THAT(ask(port), HasSubstr("health")) << host;
    }
    if (by_ipv6) {
        const auto answer = ask(port, "GET /health HTTP/1.1", "", Loopback::ipv6);
        EXPECT_THAT(answer, HasSubstr("health")) << host;
    }
    const auto second = http::Listener::open({"*", port});
    ASSERT_FALSE(second.ok()) << host;
    EXPECT_EQ(second.error().code, Code::in_use) << host;
}

TEST(Listener, ListensOnOneAddressOrOnAll) {
    bool has_network = false;
    std::jthread([&] {
        has_network = have_own_network();
        if (!has_network) return;
        expect_served("127.0.0.1", false, true, false);
        expect_served("0.0.0.0", false, true, false);
        expect_served("localhost", false, true, false);
        expect_served("::1", true, false, true);
        expect_served("::", true, true, true);
        expect_served("*", false, true, true);
    }).join();
    if (!has_network) GTEST_SKIP() << "only root can have a network of its own";
}

// As localhost does on a Debian that was installed from its own media.
TEST(Listener, ANameStandsForAllOfItsAddresses) {
    bool has_network = false;
    std::jthread([&] {
        has_network = have_own_network() &&
                      have_own_hosts("::1 both\n127.0.0.1 both\n127.0.0.1 both\n192.0.2.1 both\n");
        if (!has_network) return;
        expect_served("both", false, true, true);
        for (const wire::TcpUrl& taken : {wire::TcpUrl{"::1", 4372, true}, {"127.0.0.1", 4372}}) {
            const auto first = http::Listener::open(taken);
            const auto second = http::Listener::open({"both", taken.port});
            ASSERT_FALSE(second.ok()) << taken.host;
            EXPECT_EQ(second.error().code, Code::in_use);
        }
    }).join();
    if (!has_network) GTEST_SKIP() << "only root can have a network and names of its own";
}

}  // namespace
}  // namespace kvbus::admin::test
