#include "etcd/rpc/errors.h"

#include <utility>

namespace kvbus::etcd {
namespace {

// Go's client retries no write that has timed out, so that error stands for an unknown outcome. It treats "no
// leader" as final for a watch, so only calls that require a leader get that error.
constexpr std::pair<Code, KnownError> known_errors[] = {
    {Code::too_large, errors::too_large},
    {Code::overloaded, errors::too_many_requests},
    {Code::unavailable, errors::timed_out},
    {Code::timeout, errors::timed_out},
    {Code::outcome_unknown, errors::timed_out},
    {Code::connection, errors::timed_out},
    {Code::closed, errors::stopped},
    {Code::no_space, errors::no_space},
    {Code::damaged, errors::corrupt},
    {Code::compacted, errors::compacted},
    {Code::future_revision, errors::future_revision},
    {Code::key_not_found, errors::key_not_found},
    {Code::lease_not_found, errors::lease_not_found},
    {Code::lease_exists, errors::lease_exists},
    {Code::duplicate_key, errors::duplicate_key},
    {Code::place_lost, errors::session_expired},
    {Code::member_not_found, errors::member_not_found},
    {Code::member_exists, errors::peer_url_exists},
    {Code::quorum_at_risk, errors::too_few_members},
    {Code::not_caught_up, errors::learner_not_ready},
    {Code::unauthenticated, errors::invalid_token},
    {Code::permission_denied, errors::denied},
};

GrpcCode grpc_code_of(Code code) {
    if (code == Code::invalid_argument) return GrpcCode::invalid_argument;
    if (code == Code::wrong_cluster) return GrpcCode::unavailable;
    for (const Code each : {Code::unsupported, Code::name_not_found, Code::name_exists, Code::still_needed})
        if (code == each) return GrpcCode::failed_precondition;
    return GrpcCode::internal;
}

}  // namespace

Status status_of(const Error& error) {
    for (const auto& [code, known] : known_errors)
        if (code == error.code) return known;
    return {grpc_code_of(error.code), "kvbus: " + error.message};
}

std::string cancel_reason_of(const Status& status) {
    using enum GrpcCode;
    if (status.code != permission_denied && status.code != unauthenticated && status.code != invalid_argument)
        return status.text;
    return "rpc error: code = " + std::string(forms_of(status.code).name) + " desc = " + status.text;
}

}  // namespace kvbus::etcd
