// Every request of the native protocol against every kind of caller. tests/system/security/access_test.py
// has the same for etcd's API.
#include <set>
#include <string>

#include "unit/node/users_fixture.h"

namespace kvbus::node::testing {
namespace {

// A caller is a letter: anonymous at a gateway (g), unknown (u), revoked (b), other prefix (o), read-only
// (v), writer (a), root (r).
constexpr std::string_view all_callers = "gubovar", all_users = "ovar", readers = "var", writers = "ar";
constexpr LeaseId guarded_lease{7};  // holds app/k

struct AccessCase {
    std::string_view allowed;
    wire::RequestBody request;
};

class AccessMatrix : public NodeWithUsers {
  protected:
    AccessMatrix() {
        add_caller('o', {Access::read_write, "other/", "other0"});
        add_caller('v', {Access::read, "app/", "app0"});
        add_caller('g', grant_.permission);
        change({.kind = grant_role, .name = "g", .role = "gateway"});
        change({.kind = delete_user, .name = "bob"});
    }

    void add_caller(char letter, const Permission& permission) {
        const std::string name(1, letter);
        change({.kind = add_user, .name = name, .public_key = key_named(letter)});
        change({.kind = add_role, .role = name});
        change({.kind = grant_permission, .role = name, .permission = permission});
        change({.kind = grant_role, .name = name, .role = name});
    }

    Code write(char who, machine::Change operation) {
        return code_of(ask(who, machine::without_session(std::move(operation))));
    }

    std::string callers_allowed(const wire::RequestBody& request) {
        std::string allowed;
        for (const char who : all_callers) {
            (void)write('r', machine::LeaseGrant{guarded_lease, std::chrono::hours{1}});
            (void)write('r', machine::Put{.key = "app/k", .value = "1", .lease = guarded_lease});
            send(who, request,
                 who == 'g' ? wire::Bearer{.host = "client", .is_anonymous = true} : wire::Bearer{});
            cluster_.advance(std::chrono::milliseconds{20});
            const Code code = code_of(replies_to(who).at(0));
            if (code != Code::permission_denied && code != Code::unauthenticated) allowed += who;
        }
        (void)write('r', machine::LeaseRevoke{guarded_lease});
        return allowed;
    }

    static std::vector<AccessCase> cases() {
        using namespace machine;
        return {{writers, without_session(Put{"app/k", "v"})},
                {"r", without_session(Put{.key = "other/k", .value = "v", .lease = guarded_lease})},
                {writers, without_session(Delete{"app/k"})},
                {writers, without_session(Append{"app/k", "v"})},
                {writers, without_session(Increment{"app/k"})},
                {writers, without_session(machine::Txn{{}, {}, {{Put{"app/k", "v"}}}})},
                {readers, without_session(machine::Txn{{}, {{RangeQuery{"app/k"}}}, {}, true})},
                {writers, without_session(Campaign{"app/lock", "", guarded_lease})},
                {all_users, without_session(LeaseGrant{LeaseId{8}, std::chrono::hours{1}})},
                {writers, without_session(LeaseRevoke{guarded_lease})},
                {writers, without_session(LeaseKeepAlive{guarded_lease})},
                {all_users, wire::LeaseStatusRequest{guarded_lease}},
                {readers, wire::LeaseStatusRequest{guarded_lease, true}},
                {readers, wire::LeasesRequest{}},
                {readers, wire::RangeRequest{{"app/k"}}},
                {readers, wire::RangeRequest{{"app/k"}, true}},
                {readers, wire::WatchRequest{"app/k"}},
                {readers, wire::UsageRequest{"app/"}},
                {readers, wire::DiskHistoryRequest{"app/k"}},
                {"r", wire::EraseDiskHistoryRequest{}},
                {"r", wire::DatabaseRequest{.file = 1}},
                {"r", wire::LogRequest{}},
                {"r", wire::OffsiteReport{{.url = "s3://b"}}},
                {all_users, wire::StatusRequest{}},
                {all_users, wire::MembersRequest{}},
                {all_users, wire::TimelineRequest{}},
                {all_users, wire::HoldWatchesRequest{}},
                {all_users, wire::AuthRequest{}},
                {"r", wire::AuthRequest{.with_cluster_secret = true}},
                {"", wire::AuthRequest{.etcd_method = "KV/NotInTheTable"}},
                {"govar", wire::LoginRequest{"alice"}},
                {"r", without_session(Compact{Revision{1}})},
                {"r", without_session(Erase{{{"k"}}})},
                {"r", wire::SnapshotRequest{}},
                {"r", wire::SnapshotChunkRequest{{1}}},
                {"r", MemberChange{.kind = MemberChangeKind::remove, .member = NodeId{9}}},
                {"r", command_of({.kind = add_role, .role = "new"})},
                {"r", wire::ConnectionsRequest{}},
                {"r", wire::SettingsRequest{}},
                {"r", wire::DefragmentRequest{}},
                {"r", without_session(Migrate{
                          std::make_shared<const MigrationStep>(MigrationStep{MigrationStepKind::verify})})},
                {"", without_session(LeaseCheckpoint{guarded_lease})},
                {"", without_session(UseToken{{1, 2}, CredentialId{1}, CredentialId{1}})}};
    }
};

TEST_F(AccessMatrix, HoldsForEveryRequestType) {
    // These three only refer to other requests, and have no reply.
    std::set covered{wire::RequestType::addressee, wire::RequestType::bearer, wire::RequestType::cancel};
    for (const auto& [allowed, request] : cases()) {
        covered.insert(wire::type_of(request));
        EXPECT_EQ(callers_allowed(request), allowed) << wire::name_of(wire::type_of(request));
    }
    for (int number = 1; number < 256; ++number) {
        const auto type = static_cast<wire::RequestType>(number);
        EXPECT_TRUE(wire::name_of(type).empty() || covered.contains(type))
            << "no case for " << wire::name_of(type);
    }
}

// The first key of a range is not enough, and neither are both of its ends.
TEST_F(AccessMatrix, ARangeNeedsThePermissionForAllOfItsKeys) {
    using namespace machine;
    using namespace std::string_view_literals;
    change({.kind = grant_permission, .role = "app", .permission = {Access::read_write, "b/", "b0"}});
    for (const auto& [key, end, is_permitted] : {std::tuple{"app/"sv, "app0"sv, true},
                                                 {"app/k", "app1", false},
                                                 {"app/k", KeySpan::open_end, false},
                                                 {"app/k", "b/k", false},
                                                 {"app", "app/k", false}}) {
        const RangeQuery range{key, end};
        const std::vector<AccessCase> requests{
            {readers, wire::RangeRequest{range}},
            {readers, wire::RangeRequest{range, true}},
            {readers, wire::RangeRequest{{.key = key, .range_end = end, .revision = Revision{1}}}},
            {readers, wire::RangeRequest{{.key = key, .range_end = end, .count_only = true}}},
            {readers, wire::WatchRequest{key, end}},
            {readers, wire::DiskHistoryRequest{std::string(key), std::string(end)}},
            {readers, without_session(machine::Txn{{{key, end}}, {}, {}})},
            {readers, without_session(machine::Txn{{}, {{range}}, {}, true})},
            {readers, without_session(machine::Txn{{}, {}, {{machine::Txn{{}, {{range}}, {}}}}})},
            {writers, without_session(machine::Txn{{}, {{Put{"app/other", "v"}}, {range}}, {}})},
            {writers, without_session(machine::Txn{{}, {{Delete{key, end}}}, {}})},
            {writers, without_session(Delete{key, end})}};
        for (std::size_t row = 0; row < requests.size(); ++row)
            EXPECT_EQ(callers_allowed(requests[row].request), is_permitted ? requests[row].allowed : "r")
                << "request " << row << ", from " << key << " to " << end;
    }
}

TEST_F(AccessMatrix, APermissionForOneKeyDoesNotCoverItsPrefix) {
    add_caller('k', {Access::read_write, "app/k", ""});
    ASSERT_EQ(write('k', machine::LeaseGrant{guarded_lease, std::chrono::hours{1}}), Code::ok);
    ASSERT_EQ(write('k', machine::Put{"app/k", "v"}), Code::ok);
    EXPECT_EQ(code_of(ask('k', wire::UsageRequest{"app/k"})), Code::permission_denied);
    EXPECT_EQ(write('k', machine::Campaign{"app/k", "", guarded_lease}), Code::permission_denied);
}

TEST_F(AccessMatrix, AWaitingWatchEndsWhenAPartOfItsRangeIsRevoked) {
    const Permission rest{Access::read, "app0", "b"};
    change({.kind = grant_permission, .role = "app", .permission = rest});
    send('a', wire::WatchRequest{"app/", "b", Revision{2}});
    ASSERT_TRUE(replies_to('a').empty());
    change({.kind = revoke_permission, .role = "app", .permission = rest});
    EXPECT_EQ(code_of(replies_to('a').at(0)), Code::permission_denied);
}

TEST_F(AccessMatrix, ARefusedKeepAliveDoesNotRenewADelegatedLease) {
    using std::chrono::seconds;
    ASSERT_EQ(write('a', machine::LeaseGrant{guarded_lease, seconds{3}}), Code::ok);
    ASSERT_EQ(write('a', machine::Put{.key = "app/k", .value = "v", .lease = guarded_lease}), Code::ok);
    ASSERT_EQ(write('a', machine::LeaseKeepAlive{guarded_lease}), Code::ok);
    cluster_.advance(seconds{2});
    EXPECT_EQ(write('o', machine::LeaseKeepAlive{guarded_lease}), Code::permission_denied);
    cluster_.advance(seconds{2});
    EXPECT_EQ(cluster_.node(1).machine().lease_count(), 0U);
}

TEST_F(AccessMatrix, GrantingALeaseGivesNoRightToTheKeysOfOthers) {
    ASSERT_EQ(write('o', machine::LeaseGrant{guarded_lease, std::chrono::hours{1}}), Code::ok);
    ASSERT_EQ(write('a', machine::Put{.key = "app/k", .value = "v", .lease = guarded_lease}), Code::ok);
    EXPECT_EQ(write('o', machine::LeaseRevoke{guarded_lease}), Code::permission_denied);
    ASSERT_EQ(write('a', machine::Delete{"app/k"}), Code::ok);
    EXPECT_EQ(write('o', machine::LeaseRevoke{guarded_lease}), Code::ok);
}

// The check at intake cannot know of a revocation that the member has not applied yet.
TEST(FollowerWithUsers, ServesNoLinearizableReadByARoleThatWasRevokedBefore) {
    Cluster cluster(3, config_with_keys());
    for (const int node : {1, 2, 3})
        restart_with(cluster, node, keys_of_three_nodes());
    cluster.advance(std::chrono::seconds{3});
    const int leader = static_cast<int>(cluster.node(1).core().role().leader.value),
              follower = leader % 3 + 1;
    const auto change = [&](const AuthChange& given) { change_as_root(cluster, leader, given); };
    change({.kind = AuthChangeKind::add_user, .name = "alice", .public_key = key_named('a')});
    for (const wire::RequestBody& read : std::vector<wire::RequestBody>{
             wire::LogRequest{}, wire::SnapshotRequest{}, wire::DatabaseRequest{.file = 1},
             wire::RangeRequest{{"k"}}, wire::UsageRequest{}}) {
        change({.kind = AuthChangeKind::grant_role, .name = "alice", .role = "root"});
        cluster.cut(follower);
        change({.kind = AuthChangeKind::revoke_role, .name = "alice", .role = "root"});
        send_with_key(cluster, follower, 'a', read);
        const std::string address = key_named('a') + "host";
        ASSERT_THAT(cluster.replies(follower, address), ::testing::IsEmpty());
        cluster.heal();
        cluster.advance(std::chrono::seconds{1});
        EXPECT_EQ(error_in(cluster.replies(follower, address)).code, Code::permission_denied) << read.index();
    }
}

}  // namespace
}  // namespace kvbus::node::testing
