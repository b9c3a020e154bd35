// What serves each method of methods.cc. A function with a Call runs on the loop thread, and ends the call
// when the cluster has answered. One with a Caller runs on a worker, and blocks.
#pragma once

#include <memory>

#include "etcd/etcd.pb.h"
#include "etcd/rpc/call.h"

namespace kvbus::etcd {

// kv.cc
void range(Call& call, pb::Range& request);
void put(Call& call, pb::Put& request);
void delete_range(Call& call, pb::Delete& request);
void txn(Call& call, pb::Txn& request);
void compact(Call& call, pb::AtRevision& request);

// paged_calls.cc, range_stream.cc
void range_in_pages(Call& call, const std::string& key, const GetOptions& options);
void delete_in_pages(Call& call, const std::string& key, const RemoveOptions& options);
void txn_in_pages(Call& call, const std::shared_ptr<const Txn>& txn);
void range_stream(Call& call, pb::Range& request);

// watch_stream.cc
std::unique_ptr<Handler> open_watch(Call& call);
std::unique_ptr<Handler> open_native(Call& call);

// lease.cc
void grant_lease(Call& call, pb::Grant& request);
void revoke_lease(Call& call, pb::Lease& request);
void lease_time_to_live(Call& call, pb::Lease& request);
void list_leases(Call& call, pb::Empty& request);
std::unique_ptr<Handler> open_keep_alive(Call& call);

// cluster.cc
void list_members(Call& call, pb::MemberList& request);
OrStatus<pb::MemberAddReply> add_member(const Caller& caller, const pb::MemberAdd& request);
OrStatus<pb::MembersReply> remove_member(const Caller& caller, const pb::MemberChange& request);
OrStatus<pb::MembersReply> update_member(const Caller& caller, const pb::MemberChange& request);
OrStatus<pb::MembersReply> promote_member(const Caller& caller, const pb::MemberChange& request);
OrStatus<pb::Done> move_leader(const Caller& caller, const pb::MoveLeader& request);

// maintenance.cc
void node_status(Call& call, pb::Empty& request);
void alarm(Call& call, pb::AlarmRequest& request);
OrStatus<pb::Done> defragment(const Caller& caller, const pb::Empty& request);
void check_health(Call& call, pb::Empty& request);
std::unique_ptr<Handler> open_health_watch(Call& call);

// hashes.cc
OrStatus<pb::HashReply> hash_state(const Caller& caller, const pb::Empty& request);
OrStatus<pb::HashReply> hash_keys(const Caller& caller, const pb::AtRevision& request);

// downgrade.cc
OrStatus<pb::DowngradeReply> downgrade(const Caller& caller, const pb::Downgrade& request);

// snapshot.cc
std::unique_ptr<Handler> open_snapshot(Call& call);

// login.cc
void authenticate(Call& call, pb::User& request);
// auth.cc
OrStatus<pb::AuthStatusReply> auth_status(const Caller& caller, const pb::Empty& request);
OrStatus<pb::Done> enable_auth(const Caller& caller, const pb::Empty& request);
OrStatus<pb::Done> disable_auth(const Caller& caller, const pb::Empty& request);
OrStatus<pb::Done> add_user(const Caller& caller, const pb::User& request);
OrStatus<pb::RolesReply> get_user(const Caller& caller, const pb::User& request);
OrStatus<pb::UsersReply> list_users(const Caller& caller, const pb::Empty& request);
OrStatus<pb::Done> delete_user(const Caller& caller, const pb::User& request);
OrStatus<pb::Done> change_password(const Caller& caller, const pb::PasswordChange& request);
OrStatus<pb::Done> grant_role(const Caller& caller, const pb::GrantRole& request);
OrStatus<pb::Done> revoke_role(const Caller& caller, const pb::RevokeRole& request);
OrStatus<pb::Done> add_role(const Caller& caller, const pb::NamedRole& request);
OrStatus<pb::PermissionsReply> get_role(const Caller& caller, const pb::RoleRange& request);
OrStatus<pb::RolesReply> list_roles(const Caller& caller, const pb::Empty& request);
OrStatus<pb::Done> delete_role(const Caller& caller, const pb::RoleRange& request);
OrStatus<pb::Done> grant_permission(const Caller& caller, const pb::NamedRole& request);
OrStatus<pb::Done> revoke_permission(const Caller& caller, const pb::RoleRange& request);

// election.cc, observer.cc
std::unique_ptr<Handler> open_lock(Call& call);
void unlock(Call& call, pb::Delete& request);
std::unique_ptr<Handler> open_campaign(Call& call);
void proclaim(Call& call, pb::Proclaim& request);
void resign(Call& call, pb::Proclaim& request);
void election_leader(Call& call, pb::Campaign& request);
std::unique_ptr<Handler> open_observe(Call& call);

}  // namespace kvbus::etcd
