// etcd's errors. Clients compare their texts, so each is defined only here. Pure.
#pragma once

#include <string>
#include <string_view>

#include <kvbus/error.h>

#include "etcd/http/status.h"

namespace kvbus::etcd {

struct KnownError {
    GrpcCode code;
    std::string_view text;

    operator Status() const { return {code, std::string(text)}; }
};

namespace errors {

using enum GrpcCode;
constexpr KnownError no_key{invalid_argument, "etcdserver: key is not provided"};
constexpr KnownError key_not_found{invalid_argument, "etcdserver: key not found"};
constexpr KnownError value_provided{invalid_argument, "etcdserver: value is provided"};
constexpr KnownError lease_provided{invalid_argument, "etcdserver: lease is provided"};
constexpr KnownError malformed{GrpcCode::internal, "grpc: error unmarshalling request"};
constexpr KnownError too_many_operations{invalid_argument, "etcdserver: too many operations in txn request"};
constexpr KnownError duplicate_key{invalid_argument, "etcdserver: duplicate key given in txn request"};
constexpr KnownError invalid_sort{invalid_argument, "etcdserver: invalid sort option"};
constexpr KnownError too_large{invalid_argument, "etcdserver: request is too large"};
constexpr KnownError compacted{out_of_range, "etcdserver: mvcc: required revision has been compacted"};
constexpr KnownError future_revision{out_of_range,
                                     "etcdserver: mvcc: required revision is a future revision"};
constexpr KnownError no_space{resource_exhausted, "etcdserver: mvcc: database space exceeded"};
constexpr KnownError too_many_requests{resource_exhausted, "etcdserver: too many requests"};
// After code 8, Go's client closes a stream's watches for good. After this code, it resumes them.
constexpr KnownError stream_overloaded{unavailable, "kvbus: too many requests; open the stream again"};
constexpr KnownError no_leader{unavailable, "etcdserver: no leader"};
constexpr KnownError timed_out{unavailable, "etcdserver: request timed out"};
constexpr KnownError past_deadline{deadline_exceeded, "context deadline exceeded"};
constexpr KnownError stopped{unavailable, "etcdserver: server stopped"};
constexpr KnownError corrupt{data_loss, "etcdserver: corrupt cluster"};

constexpr KnownError lease_not_found{not_found, "etcdserver: requested lease not found"};
constexpr KnownError lease_exists{failed_precondition, "etcdserver: lease already exists"};
constexpr KnownError ttl_too_large{out_of_range, "etcdserver: too large lease TTL"};

constexpr KnownError member_not_found{not_found, "etcdserver: member not found"};
constexpr KnownError bad_member_urls{invalid_argument, "etcdserver: given member URLs are invalid"};
constexpr KnownError peer_url_exists{failed_precondition, "etcdserver: Peer URLs already exists"};
// Go's client repeats a call at another endpoint after these errors. It compares the code too.
constexpr KnownError call_at_witness{failed_precondition, "etcdserver: rpc not supported for learner"};
constexpr KnownError call_at_witness_3_5{unavailable, "etcdserver: rpc not supported for learner"};
constexpr KnownError stream_at_witness{unavailable, "etcdserver: this member is a witness, and has no data"};
constexpr KnownError not_a_learner{failed_precondition, "etcdserver: can only promote a learner member"};
constexpr KnownError learner_not_ready{
    failed_precondition, "etcdserver: can only promote a learner member which is in sync with leader"};
constexpr KnownError too_many_learners{failed_precondition,
                                       "etcdserver: too many learner members in cluster"};
constexpr KnownError too_few_members{failed_precondition,
                                     "etcdserver: re-configuration failed due to not enough started members"};
constexpr KnownError unhealthy{unavailable, "etcdserver: unhealthy cluster"};
constexpr KnownError not_leader{failed_precondition, "etcdserver: not leader"};
constexpr KnownError bad_transferee{failed_precondition, "etcdserver: bad leader transferee"};

constexpr KnownError no_user_name{invalid_argument, "etcdserver: user name is empty"};
constexpr KnownError no_role_name{invalid_argument, "etcdserver: role name is empty"};
constexpr KnownError wrong_password{invalid_argument,
                                    "etcdserver: authentication failed, invalid user ID or password"};
constexpr KnownError invalid_management{invalid_argument, "etcdserver: invalid auth management"};
constexpr KnownError no_password_user{unknown,
                                      "auth: authentication failed, password was given for no password user"};
constexpr KnownError denied{permission_denied, "etcdserver: permission denied"};
constexpr KnownError invalid_token{unauthenticated, "etcdserver: invalid auth token"};
constexpr KnownError auth_is_off{failed_precondition, "etcdserver: authentication is not enabled"};
constexpr KnownError no_root{failed_precondition, "etcdserver: root user does not exist"};
constexpr KnownError root_without_role{failed_precondition, "etcdserver: root user does not have root role"};
constexpr KnownError user_exists{failed_precondition, "etcdserver: user name already exists"};
constexpr KnownError user_not_found{failed_precondition, "etcdserver: user name not found"};
constexpr KnownError role_exists{failed_precondition, "etcdserver: role name already exists"};
constexpr KnownError role_not_found{failed_precondition, "etcdserver: role name not found"};
constexpr KnownError role_not_granted{failed_precondition, "etcdserver: role is not granted to the user"};
constexpr KnownError permission_not_granted{failed_precondition,
                                            "etcdserver: permission is not granted to the role"};

constexpr KnownError no_leader_key{unknown, R"("leader" field must be provided)"};
constexpr KnownError election_not_leader{unknown, "election: not leader"};
constexpr KnownError election_no_leader{unknown, "election: no leader"};
constexpr KnownError session_expired{unknown, "mutex: session is expired"};

// Reasons for which a watch is canceled.
constexpr std::string_view empty_watch_range = "mvcc: watcher range is empty";
constexpr std::string_view duplicate_watch_id = "mvcc: duplicate watch ID provided on the WatchStream";

}  // namespace errors

// Where etcd has no such error, the status has the text of kvbus.
[[nodiscard]] Status status_of(const Error& error);

// Formats the status as Go does, since clients expect that in the cancel_reason of a watch.
[[nodiscard]] std::string cancel_reason_of(const Status& status);

}  // namespace kvbus::etcd
