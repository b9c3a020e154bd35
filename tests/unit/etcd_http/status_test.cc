#include "etcd/http/status.h"

#include <tuple>

#include <gtest/gtest.h>

namespace kvbus::etcd {
namespace {

TEST(GrpcCodes, EachHasItsNameAndItsHttpStatus) {
    using enum GrpcCode;
    for (const auto& [code, name, http_status] : {std::tuple{ok, "OK", 200},
                                                  {invalid_argument, "InvalidArgument", 400},
                                                  {deadline_exceeded, "DeadlineExceeded", 504},
                                                  {not_found, "NotFound", 404},
                                                  {permission_denied, "PermissionDenied", 403},
                                                  {resource_exhausted, "ResourceExhausted", 429},
                                                  {failed_precondition, "FailedPrecondition", 400},
                                                  {out_of_range, "OutOfRange", 400},
                                                  {unimplemented, "Unimplemented", 501},
                                                  {unavailable, "Unavailable", 503},
                                                  {unauthenticated, "Unauthenticated", 401}}) {
        EXPECT_EQ(forms_of(code).name, name);
        EXPECT_EQ(forms_of(code).http_status, http_status) << name;
    }
}

}  // namespace
}  // namespace kvbus::etcd
