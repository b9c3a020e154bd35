// How a call ends, in gRPC's terms. Plain data.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <variant>

namespace kvbus::etcd {

enum class GrpcCode : std::uint8_t {
    ok = 0,
    canceled = 1,  // It means that the client has canceled, and is never sent.
    unknown = 2,
    invalid_argument = 3,
    deadline_exceeded = 4,
    not_found = 5,
    permission_denied = 7,
    resource_exhausted = 8,
    failed_precondition = 9,
    out_of_range = 11,
    unimplemented = 12,
    internal = 13,
    unavailable = 14,
    data_loss = 15,
    unauthenticated = 16,
};

struct CodeForms {
    std::string_view name;  // as Go writes it
    int http_status = 500;
};
// The index is a GrpcCode.
constexpr auto grpc_codes = std::to_array<CodeForms>({{"OK", 200},
                                                      {"Canceled"},
                                                      {"Unknown"},
                                                      {"InvalidArgument", 400},
                                                      {"DeadlineExceeded", 504},
                                                      {"NotFound", 404},
                                                      {"AlreadyExists"},
                                                      {"PermissionDenied", 403},
                                                      {"ResourceExhausted", 429},
                                                      {"FailedPrecondition", 400},
                                                      {"Aborted"},
                                                      {"OutOfRange", 400},
                                                      {"Unimplemented", 501},
                                                      {"Internal"},
                                                      {"Unavailable", 503},
                                                      {"DataLoss"},
                                                      {"Unauthenticated", 401}});
[[nodiscard]] constexpr const CodeForms& forms_of(GrpcCode code) {
    return grpc_codes.at(static_cast<std::size_t>(code));
}

struct Status {
    GrpcCode code = GrpcCode::ok;
    std::string text;
    friend bool operator==(const Status&, const Status&) = default;
};

template <class T>
using OrStatus = std::variant<T, Status>;

}  // namespace kvbus::etcd
