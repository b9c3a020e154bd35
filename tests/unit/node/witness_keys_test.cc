// Whom a witness admits, and what the members take from it. The witness is node 3.
#include "unit/node/users_fixture.h"

namespace kvbus::node::testing {
namespace {

using namespace std::chrono_literals;

class WitnessWithKeys : public ::testing::Test {
  protected:
    WitnessWithKeys() {
        for (const int node : {1, 2, 3})
            restart(node);
    }

    void restart(int node) { restart_with(cluster, node, keys); }
    void change(const AuthChange& change) {
        change_as_root(cluster, 1, change);
        cluster.advance(400ms);
    }
    void add_fourth_key() {
        cluster.advance(3s);
        change({.kind = AuthChangeKind::add_node, .name = "n4", .public_key = key_named('4')});
    }
    [[nodiscard]] Admission at_witness(char key, Port port = Port::nodes) {
        return cluster.node(3).admission(port, key_named(key));
    }

    wire::KeyFile keys = keys_of_three_nodes();
    Cluster cluster{3, config_with_keys(), 3};
};

TEST_F(WitnessWithKeys, LearnsOfEachChangeOfKeysWithoutAnElection) {
    const auto has_fourth_key = [&] {
        const auto& record = cluster.node(3).core().witness_record();
        return record && record->witness_config.keys.view().find(key_named('4')) != std::string_view::npos;
    };
    add_fourth_key();
    EXPECT_TRUE(has_fourth_key());
    EXPECT_EQ(at_witness('4'), Admission::admitted);
    change({.kind = AuthChangeKind::remove_node, .name = "n4"});
    EXPECT_FALSE(has_fourth_key());
    EXPECT_EQ(at_witness('4'), Admission::refused);
}

TEST_F(WitnessWithKeys, KnowsThemAfterARestartBeforeAnyMemberGreets) {
    add_fourth_key();
    cluster.cut(3);
    restart(3);
    EXPECT_EQ(at_witness('4'), Admission::admitted);
    EXPECT_THAT(cluster.node(3).cluster_keys(), ::testing::ElementsAre(key_named('c')));
}

TEST_F(WitnessWithKeys, RefusesForGoodOnlyMembersKeysAndOnlyWhileItFollowsALeader) {
    EXPECT_EQ(at_witness('1'), Admission::admitted);
    EXPECT_EQ(at_witness('9'), Admission::not_yet);
    cluster.advance(3s);
    EXPECT_EQ(at_witness('9'), Admission::refused);
    EXPECT_EQ(at_witness('9', Port::clients), Admission::not_yet);
    cluster.cut(3);
    restart(3);
    EXPECT_EQ(at_witness('9'), Admission::not_yet);
}

TEST_F(WitnessWithKeys, ItsFileAddsKeysOnlyWhileItIsNewerThanTheRecord) {
    add_fourth_key();
    cluster.cut(3);
    keys.cluster = cluster.cluster();
    keys.nodes.push_back({"n5", key_named('5')});
    keys.auth_revision = cluster.node(1).machine().auth().state().revision;
    restart(3);
    EXPECT_EQ(at_witness('5'), Admission::not_yet);
    ++keys.auth_revision;
    restart(3);
    EXPECT_EQ(at_witness('5'), Admission::admitted);
}

TEST_F(WitnessWithKeys, AfterAllCredentialsWereReplacedOnlyItsFileCounts) {
    add_fourth_key();
    cluster.cut(3);
    keys.server_key = key_named('n');
    restart(3);
    EXPECT_EQ(at_witness('4'), Admission::not_yet);
    EXPECT_EQ(at_witness('1'), Admission::admitted);
}

TEST_F(WitnessWithKeys, CanNeitherAskForDataNorChangeAny) {
    cluster.advance(3s);
    const MemberChange removal{.kind = MemberChangeKind::remove, .member = NodeId{2}};
    std::uint64_t refused = cluster.node(1).status(cluster.now()).bad_peer_frames;
    for (const wire::PeerBody& body :
         std::vector<wire::PeerBody>{wire::HistoryRequest{.id = 1}, wire::ForwardedChange{1, 100, removal},
                                     raft::Message{.term = Term{99}, .body = raft::Heartbeat{}}}) {
        cluster.node(1).peer_frame(cluster.now(), cluster.frame(3, 1, body), key_named('3'));
        EXPECT_EQ(cluster.node(1).status(cluster.now()).bad_peer_frames, ++refused);
        cluster.node(1).peer_frame(cluster.now(), cluster.frame(2, 1, body), key_named('2'));
        EXPECT_EQ(cluster.node(1).status(cluster.now()).bad_peer_frames, refused) << "a member may";
    }
}

}  // namespace
}  // namespace kvbus::node::testing
