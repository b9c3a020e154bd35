// The debug log says why a frame was refused, and a sender cannot abuse that.
#include "node/refusal_log.h"

#include <functional>
#include <string>

#include <gmock/gmock.h>

#include "unit/node/fake_ports.h"

namespace kvbus::node::testing {
namespace {

using ::testing::EndsWith;
using ::testing::HasSubstr;

std::string logged_by(const std::function<void()>& action, LogLevel level = LogLevel::debug) {
    set_log_level(level);
    ::testing::internal::CaptureStderr();
    action();
    set_log_level(LogLevel::info);
    return ::testing::internal::GetCapturedStderr();
}

TEST(RefusalLog, SaysWhatTheClientIsAnswered) {
    Cluster cluster(1);
    const auto log =
        logged_by([&] { cluster.node(1).client_frame(cluster.now(), {Blob::copy_of("c")}, "\xc1"); });
    cluster.settle();
    const Error answer = std::get<Error>(cluster.replies(1, "c").at(0).body);
    EXPECT_THAT(log, EndsWith("debug: member n1 refuses a client's request: " + answer.message + "\n"));
}

TEST(RefusalLog, SaysWhyAPeersFrameIsDropped) {
    Cluster cluster(3);
    EXPECT_THAT(logged_by([&] { cluster.deliver(1, cluster.frame(2, 3, wire::Dismissal{})); }),
                HasSubstr("member n1 drops a frame at its peer port: it is for another member"));
    EXPECT_THAT(logged_by([&] { cluster.deliver(2, "garbage"); }),
                HasSubstr("peer port: " + wire::decode_peer_frame("garbage").error().message));
}

TEST(RefusalLog, IsSilentByDefault) {
    EXPECT_EQ(logged_by([] { RefusalLog("bad").add({}, "why"); }, LogLevel::info), "");
}

TEST(RefusalLog, WritesOneLineASecondAndCountsTheOthers) {
    RefusalLog log("bad");
    const auto at = [&](int ms) {
        return logged_by([&] { log.add(Instant{std::chrono::milliseconds{ms}}, "why"); });
    };
    EXPECT_THAT(at(0), EndsWith("bad: why\n"));
    EXPECT_EQ(at(1), "");
    EXPECT_EQ(at(999), "");
    EXPECT_THAT(at(1000), HasSubstr("bad: why (and 2 more"));
}

TEST(RefusalLog, EscapesAndShortensTheReason) {
    EXPECT_THAT(logged_by([] { RefusalLog("bad").add({}, "a\n\x1b[2J\\\xff"); }),
                EndsWith("bad: a\\x0a\\x1b[2J\\x5c\\xff\n"));
    EXPECT_LT(logged_by([] { RefusalLog("bad").add({}, std::string(100'000, 'x')); }).size(), 400U);
}

}  // namespace
}  // namespace kvbus::node::testing
