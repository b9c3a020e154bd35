#include "etcd/rpc/methods.h"

#include <algorithm>
#include <type_traits>
#include <utility>

#include "etcd/services/services.h"

namespace kvbus::etcd {
namespace {

template <class Request>
const Message& empty() {
    return Request::default_instance();
}

template <class Reply, class First, class Request>
std::remove_const_t<Request> request_of(Reply (*)(First, Request&));

// The methods for these requests do not keep the decoded message, and are too frequent to measure it.
template <class Request>
constexpr bool is_key_request = std::is_same_v<Request, pb::Range> || std::is_same_v<Request, pb::Put> ||
                                std::is_same_v<Request, pb::Delete> || std::is_same_v<Request, pb::Txn>;

void note_keys(Call& call, const pb::Put& put) {
    call.log().note_keys(put.key(), {});
}
void note_keys(Call& call, const auto& request) {
    call.log().note_keys(request.key(), request.range_end());
}
// A transaction is known by its first key.
void note_keys(Call& call, const pb::Txn& txn) {
    if (!txn.compare().empty()) return note_keys(call, txn.compare(0));
    if (txn.success().empty()) return;
    const pb::Operation& first = txn.success(0);
    if (first.has_request_put()) return note_keys(call, first.request_put());
    if (first.has_request_range()) return note_keys(call, first.request_range());
    note_keys(call, first.request_delete_range());
}

template <auto serve>
constexpr Method unary(std::string_view grpc_path, std::string_view json_path) {
    using Request = decltype(request_of(serve));
    return {
        grpc_path, json_path, empty<Request>, [](Call& call, Message& message) {
            auto& request = static_cast<Request&>(message);
            if constexpr (is_key_request<Request>) {
                note_keys(call, request);
            } else {
                call.ticket().note_decoded(request.SpaceUsedLong());
            }
            if constexpr (std::is_invocable_v<decltype(serve), Call&, Request&>) {
                serve(call, request);
            } else {
                call.on_worker(
                    call.gateway().shared.workers, {},
                    [request = std::move(request)](const Caller& caller) { return serve(caller, request); },
                    [&call](auto& reply) { call.answer(reply); });
            }
        }};
}

constexpr Method reading(Method method) {
    method.reads = true;
    return method;
}

constexpr Method writing(Method method) {
    method.writes = true;
    return method;
}

// To the nodes, its requests are those of the method `rule`.
constexpr Method streamed_form_of(std::string_view rule, Method method) {
    method.has_reply_stream = true;
    method.reads = true;
    method.need = wire::access_rule_of(rule).need;
    return method;
}

enum class Streams : std::uint8_t { none, replies, both };

template <class Request>
constexpr Method long_lived(std::string_view grpc_path, std::string_view json_path,
                            std::unique_ptr<Handler> (*open)(Call&), Streams streams) {
    const bool has_reply_stream = streams != Streams::none, has_request_stream = streams == Streams::both;
    return {grpc_path, json_path, empty<Request>, nullptr, open, has_reply_stream, has_request_stream};
}

constexpr Method methods[] = {
    reading(unary<range>("/etcdserverpb.KV/Range", "/kv/range")),
    streamed_form_of("KV/Range", unary<range_stream>("/etcdserverpb.KV/RangeStream", "")),
    writing(unary<put>("/etcdserverpb.KV/Put", "/kv/put")),
    writing(unary<delete_range>("/etcdserverpb.KV/DeleteRange", "/kv/deleterange")),
    writing(reading(unary<txn>("/etcdserverpb.KV/Txn", "/kv/txn"))),
    writing(unary<compact>("/etcdserverpb.KV/Compact", "/kv/compaction")),

    long_lived<pb::WatchRequest>("/etcdserverpb.Watch/Watch", "/watch", open_watch, Streams::both),

    writing(unary<grant_lease>("/etcdserverpb.Lease/LeaseGrant", "/lease/grant")),
    writing(unary<revoke_lease>("/etcdserverpb.Lease/LeaseRevoke", "/lease/revoke")),
    long_lived<pb::Lease>("/etcdserverpb.Lease/LeaseKeepAlive", "/lease/keepalive", open_keep_alive,
                          Streams::both),
    unary<lease_time_to_live>("/etcdserverpb.Lease/LeaseTimeToLive", "/lease/timetolive"),
    unary<list_leases>("/etcdserverpb.Lease/LeaseLeases", "/lease/leases"),

    unary<list_members>("/etcdserverpb.Cluster/MemberList", "/cluster/member/list"),
    unary<add_member>("/etcdserverpb.Cluster/MemberAdd", "/cluster/member/add"),
    unary<remove_member>("/etcdserverpb.Cluster/MemberRemove", "/cluster/member/remove"),
    unary<update_member>("/etcdserverpb.Cluster/MemberUpdate", "/cluster/member/update"),
    unary<promote_member>("/etcdserverpb.Cluster/MemberPromote", "/cluster/member/promote"),

    unary<node_status>("/etcdserverpb.Maintenance/Status", "/maintenance/status"),
    unary<alarm>("/etcdserverpb.Maintenance/Alarm", "/maintenance/alarm"),
    unary<defragment>("/etcdserverpb.Maintenance/Defragment", "/maintenance/defragment"),
    unary<hash_state>("/etcdserverpb.Maintenance/Hash", "/maintenance/hash"),
    unary<hash_keys>("/etcdserverpb.Maintenance/HashKV", "/maintenance/hashkv"),
    unary<downgrade>("/etcdserverpb.Maintenance/Downgrade", "/maintenance/downgrade"),
    long_lived<pb::Empty>("/etcdserverpb.Maintenance/Snapshot", "/maintenance/snapshot", open_snapshot,
                          Streams::replies),
    unary<move_leader>("/etcdserverpb.Maintenance/MoveLeader", "/maintenance/transfer-leadership"),

    unary<authenticate>("/etcdserverpb.Auth/Authenticate", "/auth/authenticate"),
    unary<auth_status>("/etcdserverpb.Auth/AuthStatus", "/auth/status"),
    unary<enable_auth>("/etcdserverpb.Auth/AuthEnable", "/auth/enable"),
    unary<disable_auth>("/etcdserverpb.Auth/AuthDisable", "/auth/disable"),
    unary<add_user>("/etcdserverpb.Auth/UserAdd", "/auth/user/add"),
    unary<get_user>("/etcdserverpb.Auth/UserGet", "/auth/user/get"),
    unary<list_users>("/etcdserverpb.Auth/UserList", "/auth/user/list"),
    unary<delete_user>("/etcdserverpb.Auth/UserDelete", "/auth/user/delete"),
    unary<change_password>("/etcdserverpb.Auth/UserChangePassword", "/auth/user/changepw"),
    unary<grant_role>("/etcdserverpb.Auth/UserGrantRole", "/auth/user/grant"),
    unary<revoke_role>("/etcdserverpb.Auth/UserRevokeRole", "/auth/user/revoke"),
    unary<add_role>("/etcdserverpb.Auth/RoleAdd", "/auth/role/add"),
    unary<get_role>("/etcdserverpb.Auth/RoleGet", "/auth/role/get"),
    unary<list_roles>("/etcdserverpb.Auth/RoleList", "/auth/role/list"),
    unary<delete_role>("/etcdserverpb.Auth/RoleDelete", "/auth/role/delete"),
    unary<grant_permission>("/etcdserverpb.Auth/RoleGrantPermission", "/auth/role/grant"),
    unary<revoke_permission>("/etcdserverpb.Auth/RoleRevokePermission", "/auth/role/revoke"),

    long_lived<pb::Campaign>("/v3lockpb.Lock/Lock", "/lock/lock", open_lock, Streams::none),
    unary<unlock>("/v3lockpb.Lock/Unlock", "/lock/unlock"),

    long_lived<pb::Campaign>("/v3electionpb.Election/Campaign", "/election/campaign", open_campaign,
                             Streams::none),
    unary<proclaim>("/v3electionpb.Election/Proclaim", "/election/proclaim"),
    unary<election_leader>("/v3electionpb.Election/Leader", "/election/leader"),
    reading(long_lived<pb::Campaign>("/v3electionpb.Election/Observe", "/election/observe", open_observe,
                                     Streams::replies)),
    unary<resign>("/v3electionpb.Election/Resign", "/election/resign"),

    long_lived<pb::NativeFrame>("/kvbus.Native/Connect", "", open_native, Streams::both),

    unary<check_health>("/grpc.health.v1.Health/Check", ""),
    long_lived<pb::Empty>("/grpc.health.v1.Health/Watch", "", open_health_watch, Streams::replies),
};

static_assert(std::ranges::count(methods, wire::Need::denied, &Method::need) == 0,
              "each method needs a row in wire/access_rules.h");
const Method* find_method(std::string_view path, std::string_view Method::*field) {
    const Method* found = std::ranges::find(methods, path, field);
    return found == std::end(methods) || path.empty() ? nullptr : found;
}

}  // namespace

std::span<const Method> all_methods() {
    return methods;
}

const Method* find_grpc_method(std::string_view path) {
    return find_method(path, &Method::grpc_path);
}

// Clients still use the version prefixes and the lease paths of older etcd releases.
const Method* find_json_method(std::string_view path) {
    const std::string_view version = path.substr(0, path.find('/', 1));
    if (version != "/v3" && version != "/v3beta" && version != "/v3alpha") return nullptr;
    path.remove_prefix(version.size());
    if (path.starts_with("/kv/lease/")) path.remove_prefix(std::string_view("/kv").size());
    return find_method(path, &Method::json_path);
}

}  // namespace kvbus::etcd
