#include <fstream>
#include <set>

#include <gmock/gmock.h>

#include "given.h"

namespace kvbus::launcher {
namespace {

using testing::HasSubstr;
using testing::StartsWith;

TEST(EtcdCommandLine, FollowsTheRulesOfGo) {
    for (const std::string number : {"0xff", "0377", "0o377", "0b11111111", "2_55"})
        EXPECT_EQ(shown(given("--quota-backend-bytes " + number)), "quota-backend-bytes=255");
    EXPECT_EQ(shown(given("-name a --name=b --auto-tls --pre-vote=F --data-dir= --max-wals +5 --")),
              "auto-tls=true max-wals=5 name=b pre-vote=false");
    EXPECT_EQ(shown(given("--experimental-watch-progress-notify-interval 1m30s")),
              "watch-progress-notify-interval=1m30s");
}

TEST(EtcdCommandLine, TakesTheValuesThatStandForNever) {
    EXPECT_EQ(given("--snapshot-count 18446744073709551615")->number("snapshot-count"), INT64_MAX);
    const auto interval = [](const std::string& text) {
        return Duration{given("--grpc-keepalive-interval=" + text).value().number("grpc-keepalive-interval")};
    };
    EXPECT_EQ(interval("-1s"), std::chrono::seconds{-1});
    EXPECT_EQ(interval("+1h"), std::chrono::hours{1});
    EXPECT_EQ(interval("2562047h"), std::chrono::days{3650});
}

TEST(EtcdCommandLine, NamesEachMistake) {
    for (const auto& [line, message] : std::initializer_list<std::pair<const char*, const char*>>{
             {"--client-cert-auth true", "after an equals sign"},
             {"--client-cert-auht", "did you mean 'client-cert-auth'"},
             {"--data-dir --name=a", "--data-dir needs a value"},
             {"--heartbeat-interval 100msec", "--heartbeat-interval: '100msec' is not a time"},
             {"--max-txn-ops 1k", "--max-txn-ops: '1k' is not a whole number"},
             {"--heartbeat-interval 0x", "is not a time"},
             {"--peer-ca-file a", "use --peer-trusted-ca-file"},
             {"--corrupt-check-time 5", "not a duration"},
             {"grpc-proxy start", "etcd's own works in front"}})
        EXPECT_THAT(shown(given(line)), HasSubstr(message));
}

TEST(EtcdVariables, ReadAlikeHoweverTheirFileWasSaved) {
    for (const char* entry : {"ETCD_NAME=a", "ETCD_NAME=a\r", "\uFEFFETCD_NAME=a", "ETCD_NAME=\"a\"\r",
                              "ETCD_NAME='a'", "export ETCD_NAME=a", "ETCD_NAME = a ", "ETCD_NAME=a\u00A0"})
        EXPECT_EQ(shown(given("", {entry, "PATH=/bin", "ETCD_WAL_DIR=", "ETCDCTL_API=3"})), "name=a")
            << entry;
}

TEST(EtcdVariables, AreRefusedWhenAmbiguous) {
    for (const char* entry :
         {"ETCD_DATA_DIR=/data # the SSD", "ETCD_DATA_DIR=\"/data", "ETCD_DATA_DIR=“/data”"})
        EXPECT_THAT(shown(given("", {entry})), StartsWith("error: ETCD_DATA_DIR: ")) << entry;
    EXPECT_THAT(shown(given("--name a", {"ETCD_NAME=b"})),
                HasSubstr("ETCD_NAME and --name give different values"));
    EXPECT_EQ(shown(given("--name a", {"ETCD_NAME=a"})), "name=a");
}

TEST(EtcdVariables, AMisspeltProtectionStopsTheStartAndThoseOfKubernetesDoNot) {
    EXPECT_THAT(shown(given("", {"ETCD_CLIENT_CERT_AUHT=true"})), HasSubstr("--client-cert-auth"));
    const auto settings = given("", {"ETCD_SERVICE_HOST=10.0.0.1", "ETCD_PORT=tcp://10.0.0.1:2379",
                                     "ETCD_CLIENT_PORT=1", "ETCD_PEER_PORT=2", "ETCD_VERSION=3.5"});
    ASSERT_EQ(shown(settings), "");
    EXPECT_EQ(settings->warnings.size(), 5U);
}

TEST(EtcdVariables, OfKvbussOwnSettingsNameTheRightVariable) {
    for (const std::string name : {"WITNESS", "INITIAL_WITNESS", "DISK_HISTORY", "DISK_HISTORY_SKIP"})
        EXPECT_THAT(shown(given("", {"ETCD_" + name + "=true"})), HasSubstr("rename it to KVBUS_" + name));
    const auto settings = given("", {"ETCD_LEADER_PRIORITY=1"});
    ASSERT_EQ(shown(settings), "");
    EXPECT_THAT(settings->warnings.at(0), HasSubstr("KVBUS_LEADER_PRIORITY"));
}

TEST(OwnVariables, YieldToAFlagAndIgnoreThoseOfOtherPrograms) {
    EXPECT_EQ(shown(given("--audit off", {"KVBUS_AUDIT=writes", "KVBUS_WITNESS=\"true\"\r",
                                          "KVBUS_PORT=tcp://a:1", "KVBUS_KEYS=a.key", "KVBUS_HOLD_LEVEL="})),
              "audit=off witness=true");
    EXPECT_EQ(shown(given("", {"KVBUS_WITNESS_IP=10.0.0.3", "KVBUS_DISK=sdb", "KVBUS_INIT=1"})), "");
    EXPECT_THAT(shown(given("", {"KVBUS_WITNES=true"})), HasSubstr("did you mean KVBUS_WITNESS"));
    EXPECT_THAT(shown(given("", {"KVBUS_DISK_HISTORY=off # no undo"})),
                StartsWith("error: KVBUS_DISK_HISTORY: "));
    EXPECT_THAT(given("", {"KVBUS_NAME=a"})->warnings.at(0), HasSubstr("ETCD_NAME"));
}

TEST(FlagTable, RefusesUnlessTheValueAsksForNothing) {
    EXPECT_EQ(shown(given("--unsafe-no-fsync=false --proxy off --cors * --wal-dir=")),
              "cors=* proxy=off unsafe-no-fsync=false");
    for (const char* line : {"--bcrypt-cost 14", "--host-whitelist a", "--proxy on"})
        EXPECT_THAT(shown(given(line)), HasSubstr(": is not supported: ")) << line;
}

TEST(FlagTable, IgnoresNoProtectionAndLogsEachIgnoredFlagOnce) {
    std::set<std::string_view> names;
    for (const FlagGroup& group : flag_groups()) {
        EXPECT_FALSE(group.is_protective && group.effect == Effect::none) << group.note;
        for (const Flag& flag : group.flags)
            EXPECT_TRUE(names.insert(flag.name).second) << flag.name;
    }
    EXPECT_THAT(notes_on_ignored_flags(*given("--name a --max-wals 1 --max-wals 2 --snapshot-count 3")),
                testing::ElementsAre(StartsWith("without effect: snapshot-count, max-wals (")));
}

TEST(FlagTable, IsTheTableOfTheManual) {
    std::string wanted = "| flags | | note |\n|---|---|---|\n";
    for (const FlagGroup& group : flag_groups()) {
        std::string names;
        for (const Flag& flag : group.flags)
            names.append(names.empty() ? "`" : ", `").append(flag.name).append("`");
        wanted += "| " + names + " | " + std::string(name_of(group.effect)) + " | " +
                  std::string(group.note) + " |\n";
    }
    const std::string page =
        (std::ostringstream() << std::ifstream(KVBUS_SOURCE_DIR "/deploy/KVBUS-ETCD.md").rdbuf()).str();
    EXPECT_TRUE((page + "\n").find(wanted + "\n") != std::string::npos) << "the page must have:\n" << wanted;
}

}  // namespace
}  // namespace kvbus::launcher
