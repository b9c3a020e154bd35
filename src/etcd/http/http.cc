#include "etcd/http/http.h"

#include <algorithm>

#include "base/text.h"

namespace kvbus::etcd {

namespace {

// Up to eight digits and a unit, as gRPC's PROTOCOL-HTTP2 defines it.
std::optional<std::chrono::nanoseconds> parse_grpc_timeout(std::string_view text) {
    using namespace std::chrono_literals;
    constexpr std::string_view letters = "HMSmun";
    constexpr std::chrono::nanoseconds units[] = {1h, 1min, 1s, 1ms, 1us, 1ns}, longest = 24h * 3650;
    if (text.size() < 2 || letters.find(text.back()) == letters.npos) return std::nullopt;
    const auto count = parse_whole<std::uint32_t>(text.substr(0, text.size() - 1));
    if (!count) return std::nullopt;
    const std::chrono::nanoseconds unit = units[letters.find(text.back())];
    return unit * std::min<std::int64_t>(*count, longest / unit);
}

}  // namespace

// This runs for each field of each request, and GCC would call a function for each comparison.
[[gnu::flatten]] void RequestHead::add_field(std::string_view lower_case_name, std::string_view value) {
    constexpr std::string_view bearer = "Bearer ";
    constexpr std::size_t kept_max = 1024;  // No valid path or token is this long.
    const std::string_view name = lower_case_name;
    value = value.substr(0, kept_max);
    if (name == ":method") {
        is_post = value == "POST";
        is_get = value == "GET";
    } else if (name == ":path") {
        // A client may send the whole URL, as it does to a proxy.
        const bool is_absolute = value.starts_with("http://") || value.starts_with("https://");
        target =
            value.substr(is_absolute ? std::min(value.find('/', value.find("//") + 2), value.size()) : 0);
    } else if (name == "content-type") {
        is_grpc = value == "application/grpc" || value.starts_with("application/grpc+") ||
                  value.starts_with("application/grpc;");
    } else if (name == "token" || name == "grpc-metadata-token" || name == "authorization") {
        if (name != "authorization" || token.empty())
            token = value.substr(value.starts_with(bearer) ? bearer.size() : 0);
    } else if (name == "hasleader" || name == "grpc-metadata-hasleader") {
        needs_leader = value == "true";
    } else if (name == "client-api-version") {
        is_from_client_3_5 = value == "3.5";
    } else if (name == "grpc-timeout") {
        timeout = parse_grpc_timeout(value);
        has_bad_timeout = !timeout;
    } else if (name == "origin") {
        is_from_web_page = true;
    } else if (name == "grpcgateway-accept") {
        is_from_json_proxy = true;
    }
}

std::string_view content_type_of(Content content) {
    if (content == Content::grpc) return "application/grpc";
    return content == Content::json ? "application/json" : "text/plain; charset=utf-8";
}

std::string response_head_of(int status, Content content) {
    return "HTTP/1.1 " + std::to_string(status) + (status == 200 ? " OK" : " Error") +
           "\r\nContent-Type: " + std::string(content_type_of(content)) + "\r\n";
}

}  // namespace kvbus::etcd
