// What a client of etcd's port can make the gateway's connection say.
#include "etcd/native/relayed_frames.h"

#include <gtest/gtest.h>

#include "base/random.h"

namespace kvbus::etcd {
namespace {

const RelayRules anonymous{.caller = {.token = {}, .host = "10.0.0.9", .is_anonymous = true}};
const RelayRules alice{.caller = {.token = "alice", .host = "10.0.0.9"}};
const wire::RequestBody put = machine::without_session(machine::Put{"k", "v"});

std::string frame_of(const std::vector<wire::RequestBody>& bodies) {
    std::string frame;
    for (const wire::RequestBody& body : bodies)
        wire::append_request(frame, {.id = 7, .body = body});
    return frame;
}

// Such as "[alice addressee put][anonymous put]".
std::string text_of(const std::vector<std::string>& frames) {
    std::string text;
    for (const std::string& frame : frames) {
        for (wire::RequestReader reader(frame); !reader.done();) {
            const auto request = std::get<wire::Request>(reader.next());
            const auto* bearer = std::get_if<wire::Bearer>(&request.body);
            if (bearer == nullptr) {
                text.append(" ").append(name_of(type_of(request)));
            } else {
                text.append("[").append(bearer->is_anonymous ? "anonymous" : bearer->token);
            }
        }
        text += "]";
    }
    return text;
}

Code refusal_of(const wire::RequestBody& body, const RelayRules& rules) {
    const RelayedFrames relayed = relay_frame(frame_of({body}), rules);
    if (!relayed.frames.empty() || !relayed.administrative.empty()) return Code::ok;
    return std::get<Error>(wire::ReplyReader(relayed.refusals).next()->body).code;
}

TEST(RelayedFrames, OnlyDiscoveryIsOpenToAnAnonymousCaller) {
    const std::string frame = frame_of({wire::Addressee{ClusterId{1}}, put, wire::MembersRequest{},
                                        wire::StatusRequest{}, wire::SettingsRequest{}});
    EXPECT_EQ(text_of(relay_frame(frame, anonymous).frames),
              "[anonymous addressee put][ addressee members status][anonymous addressee settings]");
    EXPECT_EQ(text_of(relay_frame(frame, {anonymous.caller, false}).frames),
              "[anonymous addressee put members status settings]");
}

TEST(RelayedFrames, ACallerHasNoneOfTheGatewaysPowers) {
    EXPECT_EQ(text_of(relay_frame(frame_of({put, wire::Bearer{}, put}), alice).frames), "[alice put]");
    EXPECT_EQ(refusal_of(wire::LoginRequest{.name = "bob", .by_name = true}, alice), Code::permission_denied);
    EXPECT_EQ(refusal_of(wire::AuthRequest{.with_cluster_secret = true}, alice), Code::permission_denied);
}

TEST(RelayedFrames, AStaleViewOfTheUsersIsNeverRoots) {
    const RelayedFrames relayed =
        relay_frame(frame_of({wire::AuthRequest{.serializable = true}, wire::AuthRequest{}}), anonymous);
    EXPECT_EQ(text_of(relayed.frames), "[anonymous auth]");
    ASSERT_EQ(relayed.administrative.size(), 1U);
    EXPECT_EQ(text_of({relayed.administrative[0].as_caller, relayed.administrative[0].as_root}),
              "[anonymous auth][anonymous auth]");
}

TEST(RelayedFrames, TheQuotaStopsOnlyWritesThatAdd) {
    const RelayRules full{.caller = {}, .has_quota_for = [](std::size_t) { return false; }};
    EXPECT_EQ(refusal_of(put, full), Code::no_space);
    EXPECT_EQ(refusal_of(machine::without_session(machine::Txn{{}, {}, {{machine::Put{"k", "v"}}}}), full),
              Code::no_space);
    EXPECT_EQ(refusal_of(machine::without_session(machine::Txn{{}, {{machine::Delete{"k", ""}}}, {}}), full),
              Code::ok);
}

TEST(RelayedFrames, AFullFrameIsSplitToMakeRoomForTheBearer) {
    const RelayedFrames relayed =
        relay_frame(frame_of(std::vector(wire::limits::requests_per_frame_max, put)), alice);
    ASSERT_EQ(relayed.frames.size(), 2U);
    EXPECT_EQ(text_of({relayed.frames[1]}), "[alice put put]");
}

TEST(RelayedFrames, NoDamagedFrameChangesTheCaller) {
    const std::string whole = frame_of({put, wire::LoginRequest{"bob"}, put, wire::Bearer{"root"}, put});
    Random random(67);
    for (int round = 0; round < 5000; ++round) {
        std::string frame = whole;
        for (int count = 0; count < 2; ++count)
            frame[random.between(0, frame.size() - 1)] = static_cast<char>(random.between(0, 255));
        for (const std::string& relayed : relay_frame(frame, alice).frames) {
            const std::string text = text_of({relayed});
            ASSERT_TRUE(text.starts_with("[alice ") && text.rfind('[') == 0 &&
                        text.find("login") == text.npos)
                << text;
        }
    }
}

}  // namespace
}  // namespace kvbus::etcd
