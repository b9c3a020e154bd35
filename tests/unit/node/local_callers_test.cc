// What each socket of kvbus-etcd may do, and whom a client's certificate stands for.
#include <gmock/gmock.h>

#include "unit/node/fake_ports.h"
#include "wire/announced_member.h"
#include "wire/socket_directory.h"

namespace kvbus::node::testing {
namespace {

using namespace std::chrono_literals;

class LocalCallers : public ::testing::Test {
  protected:
    using enum AuthChangeKind;

    LocalCallers() {
        cluster.advance(2s);
        for (const AuthChange& each :
             std::vector<AuthChange>{{.kind = add_role, .role = "app"},
                                     {.kind = grant_permission,
                                     .role = "app",
                                     .permission = {Access::read_write, "app/", "app0"}},
                                     {.kind = add_user, .name = "alice"},
                                     {.kind = grant_role, .name = "alice", .role = "app"},
                                     {.kind = add_user, .name = "admin"},
                                     {.kind = grant_role, .name = "admin", .role = "root"}})
            change(each);
    }

    wire::Reply ask(std::string_view socket, const wire::RequestBody& body, const wire::Bearer& bearer = {}) {
        std::string frame;
        if (!bearer.host.empty()) wire::append_request(frame, {.body = bearer});
        wire::append_request(frame, {.id = 1, .timeout_ms = 500, .body = body});
        cluster.node(1).client_frame(cluster.now(),
                                     {.address = Blob::copy_of(socket),
                                      .key_bytes = static_cast<std::uint8_t>(socket.size()),
                                      .is_in_process = is_in_process},
                                     frame);
        cluster.advance(600ms);
        return cluster.replies(1, std::string(socket)).at(0);
    }
    Code code_at(std::string_view socket, const wire::RequestBody& body, const wire::Bearer& bearer = {}) {
        return error_in(ask(socket, body, bearer)).code;
    }
    void change(const AuthChange& change) {
        const machine::ChangeAuth command{std::make_shared<const AuthChange>(change)};
        EXPECT_EQ(error_in(ask(wire::root_socket, machine::without_session(command))).message, "");
    }
    void enable_authentication() {
        change({.kind = add_user, .name = "root"});
        change({.kind = grant_role, .name = "root", .role = "root"});
        change({.kind = enable});
    }
    static wire::Bearer certificate_of(std::string_view name, bool may_be_root = true) {
        wire::Bearer bearer;
        bearer.host = "192.0.2.1";
        bearer.connection = 1;
        bearer.certificate = name;
        bearer.is_by_certificate = true;
        bearer.may_be_root = may_be_root;
        return bearer;
    }
    Code put_by(const wire::Bearer& bearer, std::string_view key) {
        return code_at(wire::gateway_socket, machine::without_session(machine::Put{key, "v"}), bearer);
    }
    static MemberChange addition(const std::string& name, const std::string& url = "tcp://n2:4371") {
        return {.member = NodeId{2}, .name = name, .peer_url = url, .stays_learner = true};
    }

    bool is_in_process = true;
    Cluster cluster{1, Config{.form = MemberForm::kvbus_etcd, .token_key = std::string(32, 't')}};
};

TEST_F(LocalCallers, AJoinerSeesOnlyTheMembersAndTheStartOfTheLog) {
    EXPECT_EQ(code_at(wire::joiner_socket, wire::MembersRequest{}), Code::ok);
    const auto status = std::get<wire::NodeStatus>(ask(wire::joiner_socket, wire::StatusRequest{}).body);
    EXPECT_EQ(status.role, "leader");
    EXPECT_EQ(status.applied, 0U);
    EXPECT_EQ(status.name, "");
    for (const wire::RequestBody& other :
         std::vector<wire::RequestBody>{wire::RangeRequest{{.key = "app/k"}}, wire::LogRequest{},
                                        machine::without_session(machine::Put{"app/k", "v"})})
        EXPECT_EQ(code_at(wire::joiner_socket, other), Code::permission_denied);
}

TEST_F(LocalCallers, AJoinerMayOnlyClaimWhatWasAnnouncedAtItsAddress) {
    enable_authentication();
    cluster.cut(2);  // It has not started.
    const auto joiner_gets = [&](const MemberChange& change) { return code_at(wire::joiner_socket, change); };
    EXPECT_EQ(joiner_gets(addition("n2")), Code::permission_denied);
    ASSERT_EQ(code_at(wire::root_socket, addition(wire::announced_name(NodeId{2}))), Code::ok);
    EXPECT_EQ(joiner_gets(addition("n2", "tcp://elsewhere:4371")), Code::permission_denied);
    for (const MemberChangeKind kind : {MemberChangeKind::remove, MemberChangeKind::promote})
        EXPECT_EQ(joiner_gets({.kind = kind, .member = NodeId{2}, .peer_url = "tcp://n2:4371"}),
                  Code::permission_denied);
    EXPECT_EQ(joiner_gets(addition("n2")), Code::ok);
    EXPECT_EQ(joiner_gets(addition("n2")), Code::ok) << "its reply may have been lost";
    EXPECT_EQ(joiner_gets(addition("another")), Code::permission_denied);
}

TEST_F(LocalCallers, ACertificateHasThePermissionsOfItsUser) {
    enable_authentication();
    EXPECT_EQ(put_by(certificate_of("alice"), "app/k"), Code::ok);
    EXPECT_EQ(put_by(certificate_of("alice"), "other"), Code::permission_denied);
    EXPECT_EQ(put_by(certificate_of("nobody"), "app/k"), Code::permission_denied);
    EXPECT_EQ(put_by(certificate_of("admin"), "other"), Code::ok);
    EXPECT_EQ(put_by(certificate_of("admin", false), "other"), Code::permission_denied);
}

TEST_F(LocalCallers, OnlyTheMembersOwnApiVouchesForACertificate) {
    enable_authentication();
    wire::Bearer only_for_the_audit = certificate_of("admin");
    only_for_the_audit.is_by_certificate = false;
    EXPECT_EQ(put_by(only_for_the_audit, "other"), Code::permission_denied);
    is_in_process = false;
    EXPECT_EQ(put_by(certificate_of("admin"), "other"), Code::permission_denied);
}

TEST_F(LocalCallers, WithAuthenticationOnlyRootSeesTheHashOfTheState) {
    const auto sees_hash = [&](std::string_view name) {
        wire::Bearer bearer = certificate_of(name);
        bearer.is_by_certificate = false;
        const wire::Reply reply = ask(wire::gateway_socket, wire::StatusRequest{}, bearer);
        return std::get<wire::NodeStatus>(reply.body).state_hash != 0;
    };
    EXPECT_TRUE(sees_hash("alice"));
    enable_authentication();
    EXPECT_FALSE(sees_hash("alice"));
    EXPECT_FALSE(sees_hash("nobody"));
    EXPECT_TRUE(sees_hash("admin"));
}

}  // namespace
}  // namespace kvbus::node::testing
