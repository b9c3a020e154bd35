#include "kvd/config.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include "client/key_files.h"
#include "config/setting_values.h"

namespace kvbus::kvd {
namespace {

Flags three_nodes() {
    Flags flags;
    flags.initial_cluster = "n2=tcp://10.0.0.2:4371,n1=tcp://127.0.0.1:4371,n3=tcp://10.0.0.3:4371";
    return flags;
}

TEST(Config, AloneANodeIsAClusterOfOneOnTheDefaultPorts) {
    const auto config = check(Flags{});
    ASSERT_TRUE(config.ok()) << config.error().message;
    ASSERT_EQ(config->members.size(), 1U);
    EXPECT_EQ(config->members[0].id, config->self);
    EXPECT_EQ(config->members[0].peer_url, "tcp://127.0.0.1:4371");
    EXPECT_EQ(config->members[0].client_url, "tcp://127.0.0.1:4370");
    EXPECT_EQ(config->data_dir, "n1.kvbus");
    EXPECT_EQ(config->election_timeout, std::chrono::milliseconds{500});
}

TEST(Config, TunedTimesTurnTheLeaderTimeoutOffUnlessItIsGiven) {
    EXPECT_EQ(check({})->leader_timeout, std::chrono::milliseconds{350});
    EXPECT_EQ(check({.leader_timeout = "0s"})->leader_timeout, Duration{});
    EXPECT_EQ(check({.heartbeat_interval = "100ms"})->leader_timeout, Duration{});
    EXPECT_EQ(check({.election_timeout = "2s"})->leader_timeout, Duration{});
    EXPECT_EQ(check({.election_timeout = "2s", .leader_timeout = "1s"})->leader_timeout,
              std::chrono::seconds{1});
    for (const char* wrong : {"249ms", "401ms", "soon"})
        EXPECT_FALSE(check({.leader_timeout = wrong}).ok()) << wrong;
}

TEST(Config, TheOrderOfInitialClusterDoesNotMatterToTheIdentity) {
    auto flags = three_nodes();
    const auto one = check(flags);
    flags.initial_cluster = "n1=tcp://127.0.0.1:4371,n2=tcp://10.0.0.2:4371,n3=tcp://10.0.0.3:4371";
    const auto other = check(flags);
    ASSERT_TRUE(one.ok() && other.ok());
    EXPECT_EQ(one->cluster, other->cluster);
    EXPECT_EQ(one->self, other->self);
}

TEST(Config, TheTokenAndTheMembersMakeTheCluster) {
    auto flags = three_nodes();
    const auto one = check(flags);
    flags.initial_cluster_token = "other";
    const auto other = check(flags);
    ASSERT_TRUE(one.ok() && other.ok());
    EXPECT_NE(one->cluster, other->cluster);
    EXPECT_NE(one->cluster, check(Flags{})->cluster);
}

TEST(Config, WhoJoinsIsNoFounder) {
    Flags flags;
    flags.join = "tcp://10.0.0.1:4370";
    const auto config = check(flags);
    ASSERT_TRUE(config.ok()) << config.error().message;
    EXPECT_EQ(config->join, std::vector{flags.join.text()});
    EXPECT_FALSE(config->is_founder);
    flags.name = "n4";
    flags.initial_cluster = three_nodes().initial_cluster;
    EXPECT_TRUE(check(flags).ok()) << "which is of no account then";
    EXPECT_FALSE(check(flags)->is_founder);
}

struct BadFlag {
    setting::Field<Flags> flag;
    std::string value;
    std::string message;  // what the error has to name
};

class BadFlags : public testing::TestWithParam<BadFlag> {};

TEST_P(BadFlags, AreNamedWithWhatTheyTake) {
    Flags flags = three_nodes();
    std::visit([&](auto flag) { flags.*flag = GetParam().value; }, GetParam().flag);
    const auto config = check(flags);
    ASSERT_FALSE(config.ok());
    EXPECT_EQ(config.error().code, Code::invalid_argument);
    EXPECT_NE(config.error().message.find(GetParam().message), std::string::npos) << config.error().message;
    EXPECT_EQ(config.error().message.find('\n'), std::string::npos);
}

INSTANTIATE_TEST_SUITE_P(
    Config, BadFlags,
    testing::Values(
        BadFlag{&Flags::name, "", "--name"}, BadFlag{&Flags::name, "a b", "'a b'"},
        BadFlag{&Flags::name, "n9", "does not name this member"},
        BadFlag{&Flags::listen_client, "127.0.0.1:4370", "tcp://HOST:PORT"},
        BadFlag{&Flags::listen_client, "tcp://127.0.0.1:0", "tcp://HOST:PORT"},
        BadFlag{&Flags::listen_client, "tcp://127.0.0.1:99999", "--listen-client"},
        BadFlag{&Flags::listen_client, "tcp://127.0.0.1:4371", "free: --listen-client"},
        BadFlag{&Flags::listen_client, "tcp://*:4371", "free: --listen-client"},
        BadFlag{&Flags::listen_http, "8080", "HOST:PORT"},
        BadFlag{&Flags::listen_http, "127.0.0.1:http", "HOST:PORT"},
        BadFlag{&Flags::listen_http, "127.0.0.1:4370", "free: --listen-client"},
        BadFlag{&Flags::listen_http, "localhost:4371", "free: --listen-peer"},
        BadFlag{&Flags::listen_http, "0.0.0.0:4371", "free: --listen-peer"},
        BadFlag{&Flags::listen_http, "[::]:4371", "free: --listen-peer"},
        BadFlag{&Flags::listen_http, "::1:4372", "[::1]:4372"},
        BadFlag{&Flags::listen_peer, "tcp://127.0.0.1:5000", "--advertise-peer"},
        BadFlag{&Flags::advertise_peer, "tcp://*:4371", "can connect to"},
        BadFlag{&Flags::initial_cluster, "n1", "NAME=tcp://HOST:PORT"},
        BadFlag{&Flags::initial_cluster, "n1=tcp://127.0.0.1:4371,n2=tcp://*:4371", "NAME=tcp://HOST:PORT"},
        BadFlag{&Flags::join, "10.0.0.1", "--join"},
        BadFlag{&Flags::no_auto_promote, "maybe", "true or false"},
        BadFlag{&Flags::initial_cluster, "n1=tcp://127.0.0.1:4371,", "NAME=tcp://HOST:PORT"},
        BadFlag{&Flags::initial_cluster, "n1=tcp://127.0.0.1:4371,n1=tcp://h:1", "named once"},
        BadFlag{&Flags::initial_cluster, "n1=tcp://127.0.0.1:4371,n2=tcp://127.0.0.1:4371",
                "one member only"},
        BadFlag{&Flags::heartbeat_interval, "fast", "--heartbeat-interval"},
        BadFlag{&Flags::heartbeat_interval, "200ms", "at least five heartbeat intervals"},
        BadFlag{&Flags::election_timeout, "1h", "--election-timeout"},
        BadFlag{&Flags::request_timeout, "0ms", "--request-timeout"},
        BadFlag{&Flags::disk_free_min, "64MB", "64MiB"}, BadFlag{&Flags::memory_limit, "2GB", "such as 75%"},
        BadFlag{&Flags::memory_limit, "0%", "--memory-limit"},
        BadFlag{&Flags::memory_limit, "101%", "--memory-limit"},
        BadFlag{&Flags::memory_limit, "5", "above 1MiB"}, BadFlag{&Flags::memory_limit, "1MiB", "above 1MiB"},
        BadFlag{&Flags::history_bytes, "1000", "at least 1MiB"},
        BadFlag{&Flags::history_revisions, "-1", "--history-revisions"},
        BadFlag{&Flags::history_age, "5", "0s for no bound"},
        BadFlag{&Flags::history_age, "4000000000h", "--history-age"},
        BadFlag{&Flags::snapshot_log_bytes, "1000", "at least 1MiB"},
        BadFlag{&Flags::snapshot_log_percent, "-5", "from 0 to 1000"},
        BadFlag{&Flags::snapshot_log_kept, "much", "--snapshot-log-kept"},
        BadFlag{&Flags::max_request_bytes, "0", "a size from 1 to 10MiB"},
        BadFlag{&Flags::max_request_bytes, "10485761", "a size from 1 to 10MiB"},
        BadFlag{&Flags::max_txn_ops, "0", "from 1 to 131072"},
        BadFlag{&Flags::io_threads, "0", "from 1 to 8"}, BadFlag{&Flags::log_level, "loud", "one of debug"}));

TEST(Config, AWildcardNeedsAnAddressToAdvertise) {
    Flags flags;
    flags.listen_client = "tcp://*:4370";
    EXPECT_NE(check(flags).error().message.find("--advertise-client"), std::string::npos);
    flags.advertise_client = "tcp://db1:4370";
    ASSERT_TRUE(check(flags).ok());
    EXPECT_EQ(check(flags)->members[0].client_url, "tcp://db1:4370");
}

TEST(Config, ListensOnAddressesAndInterfacesButOnNoNames) {
    Flags flags;
    for (const char* good : {"tcp://lo:4370", "tcp://10.0.0.1:4370", "tcp://[::1]:4370"}) {
        flags.listen_client = good;
        EXPECT_TRUE(check(flags).ok()) << check(flags).error().message;
    }
    flags.listen_client = "tcp://localhost:4370";
    ASSERT_FALSE(check(flags).ok());
    EXPECT_EQ(check(flags).error().code, Code::io) << "an interface may come later";
    EXPECT_NE(check(flags).error().message.find("--listen-client"), std::string::npos);
}

TEST(Config, RefusesListenAddressesThatMakeNoSense) {
    for (const std::string bad : {"", "ipc:///tmp/x", "tcp://127.0.0.1", "tcp://::1:4370"}) {
        for (const auto flag : {&Flags::listen_client, &Flags::listen_peer}) {
            Flags flags;
            flags.*flag = bad;
            const Error error = check(flags).error();
            EXPECT_EQ(error.code, Code::invalid_argument);
            EXPECT_TRUE(error.message.ends_with(bad + "' is not a URL of the form tcp://HOST:PORT"))
                << error.message;
        }
    }
}

TEST(Config, TakesIpv6InBracketsForEachListenAddress) {
    const auto config =
        check({.listen_client = "tcp://[::1]:1", .listen_peer = "tcp://[::1]:2", .listen_http = "[::1]:3"});
    ASSERT_TRUE(config.ok()) << config.error().message;
    EXPECT_EQ(config->listen_client, (wire::TcpUrl{"::1", 1, true}));
    EXPECT_EQ(config->listen_peer, (wire::TcpUrl{"::1", 2, true}));
    EXPECT_EQ(config->listen_http, (wire::TcpUrl{"::1", 3, true}));
}

TEST(Config, ListensForHttpOnWhateverIsAnAddress) {
    Flags flags;
    EXPECT_FALSE(check(flags)->listen_http);
    const std::pair<const char*, wire::TcpUrl> addresses[] = {
        {"[::1]:4372", {"::1", 4372, true}},
        {"[::]:4372", {"::", 4372, true}},
        {"*:4372", {"*", 4372}},
        {"localhost:4372", {"127.0.0.1", 4372}},
        {"10.0.0.1:80", {"10.0.0.1", 80}},
        {"[fe80::1%eth0]:4372", {"fe80::1%eth0", 4372, true}},
    };
    for (const auto& [text, address] : addresses) {
        flags.listen_http = text;
        ASSERT_TRUE(check(flags).ok()) << check(flags).error().message;
        EXPECT_EQ(check(flags)->listen_http, address) << text;
    }
}

TEST(Config, HistoryIsBoundedByMemoryUnlessToldMore) {
    Flags flags;
    EXPECT_EQ(check(flags)->history, machine::HistoryLimits{});
    flags.history_bytes = "1GiB";
    flags.history_revisions = "10000";
    flags.history_age = "24h";
    const machine::HistoryLimits wanted{
        .bytes_max = 1 << 30, .revisions_max = 10'000, .age_max = std::chrono::hours{24}};
    EXPECT_EQ(check(flags)->history, wanted);
}

TEST(Config, SnapshotsCanBeTurnedOff) {
    Flags flags;
    EXPECT_EQ(check(flags)->snapshots.log_bytes_min, 112U << 20);
    flags.snapshot_log_bytes = "0";
    EXPECT_EQ(check(flags)->snapshots.log_bytes_min, 0U);
}

TEST(Config, TheMemoryLimitIsASizeOrAPartOfWhatThereIs) {
    constexpr std::uint64_t gib = 1 << 30;
    EXPECT_EQ(*parse_memory_limit("75%", 4 * gib), 4 * gib / 100 * 75);
    EXPECT_EQ(*parse_memory_limit("100%", gib), gib / 100 * 100);
    EXPECT_EQ(*parse_memory_limit("75%", std::nullopt), 0U) << "nothing is known, so nothing is refused";
    EXPECT_EQ(*parse_memory_limit("2GiB", gib), 2 * gib);
    EXPECT_EQ(*parse_memory_limit("0", gib), 0U);
    EXPECT_FALSE(parse_memory_limit("-5%", gib).ok());
    EXPECT_FALSE(parse_memory_limit("75 %", gib).ok());
    EXPECT_FALSE(parse_memory_limit("", gib).ok());
    EXPECT_GT(check(Flags{})->memory_limit_bytes, 0U) << "this machine has some";
}

TEST(Config, TheMemoryLimitLeavesRoomBesideTheHistory) {
    Flags flags;
    flags.memory_limit = "4MiB";
    EXPECT_EQ(check(flags)->history.bytes_max, (4U << 20) / 3);
    flags.history_bytes = "128MiB";
    EXPECT_FALSE(check(flags).ok());
    flags.history_bytes = "1MiB";
    EXPECT_TRUE(check(flags).ok()) << check(flags).error().message;
    flags.history_bytes = "1024GiB";
    flags.memory_limit = "1%";
    EXPECT_TRUE(check(flags).ok()) << "a small machine is no mistake";
}

TEST(Config, TheMemoryLimitIsAPartOfTheBudget) {
    EXPECT_EQ(check(Flags{.memory_budget = "128MiB"})->memory_limit_bytes, 32U << 20);
    EXPECT_EQ(check(Flags{.memory_budget = "200MiB", .memory_limit = "50%"})->memory_limit_bytes, 100U << 20);
    EXPECT_FALSE(check(Flags{.memory_budget = "128MiB", .memory_limit = "1GiB"}).ok());
    EXPECT_FALSE(check(Flags{.memory_budget = "128"}).ok());
}

TEST(Config, WarnsOfMemorySettingsThatCannotHaveTheirEffect) {
    EXPECT_TRUE(check(Flags{.memory_budget = "64MiB"})->warnings.empty());
    for (const auto& [flags, beginning] :
         {std::pair{Flags{.memory_budget = "999999GiB"}, "--memory-budget is more"},
          std::pair{Flags{.memory_budget = "128MiB", .memory_limit = "99%"}, "--memory-limit leaves no"},
          std::pair{Flags{.memory_budget = "128MiB", .history_bytes = "128MiB"}, "--history-bytes is not"}})
        EXPECT_TRUE(check(flags)->warnings.at(0).starts_with(beginning)) << beginning;
    EXPECT_NE(check(Flags{.memory_budget = "128MB"}).error().message.find("KiB, MiB or GiB"),
              std::string::npos);
}

TEST(Config, ANodeForEtcdKeepsTenMinutesUnlessHistoryBytesIsSet) {
    EXPECT_EQ(check(Flags{})->history_age_min, Duration::zero());
    EXPECT_EQ(check(Flags{.history_min_age = "1h"})->history_age_min, std::chrono::hours{1});
    EXPECT_EQ(check(Flags{.has_etcd_section = true})->history_age_min, std::chrono::minutes{10});
    EXPECT_EQ(check(Flags{.history_bytes = "128MiB", .has_etcd_section = true})->history_age_min,
              Duration::zero());
}

TEST(Config, ReadsTimesAndSizes) {
    EXPECT_EQ(*parse_duration("24h"), std::chrono::hours{24});
    EXPECT_EQ(*parse_duration("50ms"), std::chrono::milliseconds{50});
    EXPECT_EQ(*parse_duration("2m"), std::chrono::minutes{2});
    EXPECT_FALSE(parse_duration("5").ok());
    EXPECT_FALSE(parse_duration("-5s").ok());
    EXPECT_EQ(*parse_bytes("64MiB"), 64U << 20);
    EXPECT_EQ(*parse_bytes("512"), 512U);
    EXPECT_EQ(*parse_bytes("8589934592"), std::uint64_t{8} << 30);
    EXPECT_EQ(*parse_duration("1d1m30.5s"), std::chrono::milliseconds{86'490'500});
    EXPECT_EQ(*parse_bytes("+8.589934592e+09"), std::uint64_t{8} << 30);
    for (const auto* text : {"1.5", "-1MiB", "nan", "infGiB", "1e30"})
        EXPECT_FALSE(parse_bytes(text).ok()) << text;
    EXPECT_FALSE(parse_bytes("MiB").ok());
    EXPECT_FALSE(parse_bytes("99999999999GiB").ok());
}

TEST(Config, ANodeWithKeysShowsItsPagesToTheNetworkOnlyWhenTold) {
    const std::string keys = testing::TempDir() + "kvbus-config-test-" + std::to_string(getpid()) + ".key";
    ASSERT_TRUE(client::write_key_file(keys, client::make_cluster_keys({"n1"}, {}).nodes.front()).ok());
    EXPECT_FALSE(check({.listen_http = "*:4372", .keys = keys})->is_http_public);
    EXPECT_FALSE(check({.listen_http = "10.0.0.1:4372", .keys = keys})->is_http_public);
    EXPECT_TRUE(check({.listen_http = "*:4372", .http_public = "true", .keys = keys})->is_http_public);
    EXPECT_TRUE(check({.listen_http = "localhost:4372", .keys = keys})->is_http_public);
    EXPECT_TRUE(check({.listen_http = "*:4372"})->is_http_public);
    std::filesystem::remove(keys);
}

}  // namespace
}  // namespace kvbus::kvd
