#include "etcd/http.h"

namespace kvbus::etcd {

void RequestHead::add_field(std::string_view lower_case_name, std::string_view value) {
    constexpr std::string_view bearer = "Bearer ";
    constexpr std::size_t kept_max = 1024;  // longer than any path or token, which then stays a wrong one
    const std::string_view name = lower_case_name;
    value = value.substr(0, kept_max);
    if (name == ":method") {
        method = value;
    } else if (name == ":path") {
        target = value;
    } else if (name == "content-type") {
        is_grpc = value == "application/grpc" || value.starts_with("application/grpc+");
    } else if (name == "token" || name == "authorization") {
        token = value.substr(value.starts_with(bearer) ? bearer.size() : 0);
    } else if (name == "hasleader" || name == "grpc-metadata-hasleader") {
        needs_leader = value == "true";
    } else if (name == "origin") {
        is_from_web_page = true;
    }
}

std::string_view content_type_of(Content content) {
    if (content == Content::grpc) return "application/grpc";
    return content == Content::json ? "application/json" : "text/plain; charset=utf-8";
}

}  // namespace kvbus::etcd
