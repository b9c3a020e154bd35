// A node with keys: whom it lets in, what waits when a permission goes, sessions, logins and the audit log.
#include "machine/auth.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/secrets.h"
#include "node/auth/logins.h"
#include "unit/node/users_fixture.h"

namespace kvbus::node::testing {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

TEST_F(NodeWithUsers, AWriteThatWasTakenInBeforeARevocationAndComesAfterItIsRefused) {
    send('r', command_of(revocation()));
    send('a', put(1, "app/k", "v").body);
    EXPECT_EQ(code_of(replies_to('a').at(0)), Code::permission_denied);
    EXPECT_EQ(version_of(cluster_, 1, "app/k"), 0U);
}

TEST_F(NodeWithUsers, SoIsThatOfARemovedKeyThoughItsUserHasAnother) {
    change({.kind = add_key, .name = "alice", .public_key = key_named('z')});
    send('r', command_of({.kind = remove_key, .name = "alice", .public_key = key_named('a')}));
    send('a', put(1, "app/k", "v").body);
    EXPECT_EQ(code_of(replies_to('a').at(0)), Code::permission_denied);
    EXPECT_EQ(code_of(ask('a', wire::StatusRequest{})), Code::unauthenticated);
    EXPECT_EQ(cluster_.node(1).admission(Port::clients, key_named('a')), Admission::refused);
    EXPECT_EQ(code_of(ask('z', read_)), Code::ok);
}

TEST_F(NodeWithUsers, ARetryGetsItsOutcomeAfterTheRevocationAndNobodyElseDoes) {
    const machine::Command count{ClientId{5}, Sequence{1}, Sequence{1}, machine::Increment{"app/n"}};
    const auto value_for = [&](char who) {
        return std::get<machine::IncrementAnswer>(
                   std::get<machine::Outcome>(ask(who, count).body).answer->body)
            .value;
    };
    EXPECT_EQ(value_for('a'), 1);
    EXPECT_EQ(value_for('b'), 2);
    change(revocation());
    EXPECT_EQ(value_for('a'), 1);
}

TEST_F(NodeWithUsers, AWatchEndsInTheTurnOfTheRevocationWithoutItsEvents) {
    const wire::WatchRequest watch{"app/", "app0", Revision{2}};
    for (const bool with_event : {false, true}) {
        change(grant_);
        send('a', watch);
        ASSERT_TRUE(replies_to('a').empty());
        send('r', command_of(revocation()));
        if (with_event) send('r', put(1, "app/k", "secret").body);
        EXPECT_EQ(code_of(replies_to('a').at(0)), Code::permission_denied);
        (void)replies_to('r');
    }
    EXPECT_EQ(cluster_.node(1).status(cluster_.now()).watches, 0U);
}

TEST_F(NodeWithUsers, AWatchThatKeepsItsPermissionWaitsOn) {
    send('a', wire::WatchRequest{"app/", "app0", Revision{2}});
    change({.kind = delete_user, .name = "bob"});
    ASSERT_TRUE(replies_to('a').empty());
    (void)ask('r', put(1, "app/k", "v").body);
    EXPECT_EQ(std::get<wire::WatchReply>(replies_to('a').at(0).body).events.size(), 1U);
}

TEST_F(NodeWithUsers, ACandidateThatWaitsIsRefusedToo) {
    for (const auto& [who, lease] : {std::pair{'a', LeaseId{1}}, {'b', LeaseId{2}}}) {
        (void)ask(who, machine::without_session(machine::LeaseGrant{lease, std::chrono::minutes{1}}));
        send(who, machine::without_session(machine::Campaign{"app/lock", "", lease}));
    }
    ASSERT_TRUE(replies_to('b').empty());
    change({.kind = revoke_role, .name = "bob", .role = "app"});
    EXPECT_EQ(code_of(replies_to('b').at(0)), Code::permission_denied);
    EXPECT_EQ(code_of(ask('b', wire::LeaseStatusRequest{LeaseId{1}})), Code::ok);
    EXPECT_EQ(code_of(ask('b', wire::LeaseStatusRequest{LeaseId{1}, true})), Code::permission_denied);
}

TEST_F(NodeWithUsers, OneUserLeavesRoomForTheOthers) {
    cluster_.disk(1).held = true;
    for (int i = 0; i < 8; ++i)
        send('a', put(1, "app/k", "v").body);
    send('b', put(1, "app/k", "v").body);
    EXPECT_EQ(replies_to('a').size(), 2U) << "refused";
    cluster_.disk(1).held = false;
    EXPECT_EQ(code_of(replies_to('b').at(0)), Code::ok);
    EXPECT_EQ(replies_to('a').size(), 6U);
    EXPECT_EQ(code_of(ask('a', read_)), Code::ok);
}

TEST_F(NodeWithUsers, DisabledAuthMakesNobodyAnAdministrator) {
    change({.kind = disable});
    EXPECT_EQ(code_of(ask('a', put(1, "other", "v").body)), Code::ok);
    EXPECT_EQ(code_of(ask('a', command_of({.kind = grant_role, .name = "alice", .role = "root"}))),
              Code::permission_denied);
    EXPECT_EQ(code_of(ask('a', wire::AuthRequest{true})), Code::permission_denied);
    EXPECT_EQ(code_of(ask('r', command_of({.kind = found, .public_key = key_named('x')}))),
              Code::permission_denied);
}

TEST_F(NodeWithUsers, ASerializableReadOfUsersNeverTellsTheSecret) {
    EXPECT_EQ(std::get<AuthResult>(ask('a', wire::AuthRequest{.serializable = true}).body).caller, "alice");
    EXPECT_EQ(code_of(ask('r', wire::AuthRequest{true, true})), Code::invalid_argument);
}

TEST_F(NodeWithUsers, ATokenEndsWithItsPasswordAndWhenItIsNotUsed) {
    const AuthChange password{.kind = set_password, .name = "alice", .password = hash_of_proof("right")};
    EXPECT_EQ(code_of(ask('b', command_of(password))), Code::permission_denied);
    EXPECT_EQ(code_of(ask('a', command_of(password))), Code::ok);
    std::string token = token_of({"alice", "right"});
    const auto seen = std::get<AuthResult>(ask('b', wire::AuthRequest{}, token).body);
    EXPECT_EQ(seen.caller, "alice");
    ASSERT_EQ(seen.state.users.size(), 1U);
    EXPECT_EQ(seen.state.users[0].password.verifier, "");
    for (std::size_t at = 0; at < token.size(); ++at) {
        std::string forged = token;
        forged[at] = forged[at] == '0' ? '1' : '0';
        EXPECT_EQ(code_of(ask('b', read_, forged)), Code::unauthenticated) << at;
    }
    change(password);
    EXPECT_EQ(code_of(ask('b', read_, token)), Code::unauthenticated);

    token = token_of({"alice", "right"});
    const wire::RangeRequest at_once{read_.query, true};
    idle(Logins::token_life - std::chrono::minutes{10});
    EXPECT_EQ(code_of(ask('b', at_once, token)), Code::ok);
    cluster_.restart(1);
    idle(Logins::token_life - std::chrono::minutes{10});
    EXPECT_EQ(code_of(ask('b', at_once, token)), Code::ok) << "its use has renewed it";
    idle(Logins::token_life + std::chrono::minutes{10});
    EXPECT_EQ(code_of(ask('b', at_once, token)), Code::unauthenticated);
}

TEST_F(NodeWithUsers, GuessingIsSlowAndTellsNoNames) {
    change({.kind = set_password, .name = "alice", .password = hash_of_proof("right")});
    const auto salt_of = [&](const char* name) {
        return std::get<wire::LoginReply>(ask('b', wire::LoginRequest{name}).body).recipe.salt;
    };
    EXPECT_EQ(salt_of("nobody"), salt_of("nobody"));
    EXPECT_NE(salt_of("nobody"), salt_of("somebody"));
    for (const char* name : {"alice", "nobody"}) {
        for (int i = 0; i < 5; ++i)
            EXPECT_EQ(code_of(ask('b', wire::LoginRequest{name, "wrong " + std::to_string(i)})),
                      Code::unauthenticated);
        EXPECT_EQ(code_of(ask('b', wire::LoginRequest{name, "right"})), Code::overloaded);
    }
    cluster_.advance(std::chrono::seconds{1});
    EXPECT_NE(token_of({"alice", "right"}), "");
}

TEST_F(NodeWithUsers, OnlyAGatewayMayPresentABcryptHash) {
    const std::string hash(31, 'h');
    change({.kind = set_password, .name = "alice", .password = {std::string(16, 's'), 0, 10, hash}});
    const auto recipe = [&] {
        return std::get<wire::LoginReply>(ask('b', wire::LoginRequest{"alice"}).body);
    };
    EXPECT_EQ(recipe().bcrypt_cost, 0U);
    EXPECT_EQ(code_of(ask('b', wire::LoginRequest{"alice", hash})), Code::unauthenticated);
    change({.kind = grant_role, .name = "bob", .role = "gateway"});
    EXPECT_EQ(recipe().bcrypt_cost, 10U);
    EXPECT_EQ(code_of(ask('b', wire::LoginRequest{"alice", std::string(31, 'x')})), Code::unauthenticated);
    EXPECT_NE(token_of({"alice", hash}), "");
    const auto seen = std::get<AuthResult>(ask('r', wire::AuthRequest{}).body);
    EXPECT_EQ(seen.state.users.at(0).password, (PasswordHash{std::string(16, 's'), 19 << 10, 2}))
        << "released clients decode only such a recipe";
}

TEST_F(NodeWithUsers, GuessesSlowDownOnlyTheirSender) {
    change({.kind = set_password, .name = "alice", .password = hash_of_proof("right")});
    change({.kind = grant_role, .name = "bob", .role = "gateway"});
    const auto log_in = [&](char who, std::string_view host, const std::string& proof) {
        return code_of(ask_as(who, {.host = host}, wire::LoginRequest{"alice", proof}));
    };
    for (const char who : {'a', 'b'}) {
        for (int i = 0; i < 5; ++i)
            EXPECT_EQ(log_in(who, "guesser", std::to_string(i)), Code::unauthenticated);
        EXPECT_EQ(log_in(who, "guesser", "right"), Code::overloaded);
    }
    for (int i = 0; i < 20; ++i)
        EXPECT_EQ(log_in('b', "other", "outdated"), Code::unauthenticated);
    EXPECT_EQ(log_in('b', "other", "right"), Code::ok);
    EXPECT_EQ(log_in('a', "other", "right"), Code::overloaded) << "only a gateway names hosts";
}

TEST_F(NodeWithUsers, OnlyAGatewaysStreamOutlivesItsToken) {
    change({.kind = set_password, .name = "alice", .password = hash_of_proof("right")});
    change({.kind = grant_role, .name = "bob", .role = "gateway"});
    const std::string token = token_of({"alice", "right"});
    const wire::Bearer stream{.token = token, .host = "client", .is_stream = true};
    idle(2 * Logins::token_life);
    EXPECT_EQ(code_of(ask_as('a', stream, read_)), Code::unauthenticated);
    EXPECT_EQ(code_of(ask_as('b', stream, read_)), Code::ok);
    change(revocation());
    EXPECT_EQ(code_of(ask_as('b', stream, read_)), Code::permission_denied);
}

TEST_F(NodeWithUsers, AGatewayLogsInByNameButNeverAsRoot) {
    const wire::LoginRequest as_alice{.name = "alice", .by_name = true};
    EXPECT_EQ(code_of(ask('b', as_alice)), Code::permission_denied);
    change({.kind = grant_role, .name = "bob", .role = "gateway"});
    EXPECT_EQ(code_of(ask('b', wire::LoginRequest{.name = "root", .by_name = true})), Code::unauthenticated);
    const std::string token = token_of(as_alice);
    EXPECT_EQ(code_of(ask('b', read_, token)), Code::ok);
    const AuthChange password{.kind = set_password, .name = "alice", .password = hash_of_proof("mine")};
    EXPECT_EQ(code_of(ask('b', command_of(password), token)), Code::permission_denied);
    change({.kind = grant_role, .name = "alice", .role = "root"});
    EXPECT_EQ(code_of(ask('b', read_, token)), Code::unauthenticated);
}

TEST_F(NodeWithUsers, TheAuditLogHasNoValuesAndBoundsRefusals) {
    change(revocation());
    (void)ask('r', machine::without_session(
                       machine::Txn{{}, {{machine::Put{"k\n", "secret"}}}, {{machine::Delete{"x"}}}}));
    EXPECT_THAT(audited_, ElementsAre("root@host role revoke-permission: role app, the prefix \"app/\"",
                                      "root@host txn: the key \"k\\x0a\""));
    audited_.clear();
    for (int i = 0; i < 25; ++i)
        (void)ask('a', read_);
    cluster_.advance(std::chrono::seconds{1});
    (void)ask('a', read_);
    ASSERT_EQ(audited_.size(), 11U);
    EXPECT_EQ(audited_.back(), "alice@host range: user alice may not read the key \"app/k\" +15");
    EXPECT_EQ(cluster_.node(1).status(cluster_.now()).refused_requests, 26U);
}

TEST_F(NodeWithUsers, ANodeOfTheKeyFileThatIsNoMemberLosesItsKey) {
    ASSERT_EQ(state().nodes.size(), 1U);
    EXPECT_EQ(cluster_.node(1).admission(Port::nodes, key_named('1')), Admission::admitted);
    EXPECT_EQ(cluster_.node(1).admission(Port::nodes, key_named('2')), Admission::refused);
}

TEST_F(NodeWithUsers, ANodesOldKeyGoesWhenItsNewOneWasUsed) {
    change({.kind = renew_node, .name = "n1", .public_key = key_named('3')});
    const std::string greeting = cluster_.frame(2, 1, wire::Greeting{.name = "n1"});
    for (const char used : {'1', '3'}) {
        EXPECT_EQ(state().nodes.at(0).keys.size(), 2U);
        cluster_.node(1).peer_frame(cluster_.now(), greeting, key_named(used));
        cluster_.advance(std::chrono::milliseconds{300});
    }
    EXPECT_EQ(cluster_.node(1).admission(Port::nodes, key_named('1')), Admission::refused);
    EXPECT_EQ(cluster_.node(1).admission(Port::nodes, key_named('3')), Admission::admitted);
    EXPECT_EQ(cluster_.node(1).admission(Port::nodes, key_named('r')), Admission::refused);
}

TEST_F(NodeWithUsers, ANodesWordForOthersCountsWhileItsOwnKeyDoes) {
    change({.kind = add_node, .name = "n4", .public_key = key_named('4')});
    const auto vouch = [&](char by, char key, std::uint64_t revision) {
        const wire::Greeting greeting{
            .name = "n4", .auth_revision = revision, .node_keys = {{"n5", key_named(key)}}};
        cluster_.node(1).peer_frame(cluster_.now(), cluster_.frame(4, 1, greeting), key_named(by));
        return cluster_.node(1).admission(Port::nodes, key_named(key));
    };
    EXPECT_EQ(vouch('4', '5', state().revision), Admission::refused) << "it knows no more than this node";
    EXPECT_EQ(vouch('4', '5', 1000), Admission::admitted);
    EXPECT_EQ(vouch('5', '6', 1000), Admission::refused) << "hearsay";
    EXPECT_EQ(cluster_.node(1).admission(Port::clients, key_named('5')), Admission::refused);
    change({.kind = remove_node, .name = "n4"});
    EXPECT_EQ(cluster_.node(1).admission(Port::nodes, key_named('5')), Admission::refused);
}

TEST(NodeWithKeys, DropsAFrameThatNamesAnotherMemberThanItsKey) {
    Cluster cluster(3, config_with_keys());
    Node& node = cluster.node(1);
    EXPECT_EQ(node.admission(Port::clients, key_named('r')), Admission::not_yet);
    for (const int from : {2, 3})
        node.peer_frame(cluster.now(), cluster.frame(from, 1, wire::Greeting{}), key_named('2'));
    EXPECT_EQ(node.status(cluster.now()).bad_peer_frames, 1U);
}

TEST(NodeWithoutKeys, HasNoUsers) {
    Cluster cluster(1);
    cluster.advance(std::chrono::seconds{2});
    cluster.request(1, "client", {.id = 1, .body = wire::AuthRequest{true}});
    cluster.settle();
    EXPECT_THAT(end_of(cluster, 1, "client").value_or(End{}).message, HasSubstr("kvctl keys create"));
}

}  // namespace
}  // namespace kvbus::node::testing
