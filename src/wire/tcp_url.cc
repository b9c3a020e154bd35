#include "wire/tcp_url.h"

#include <algorithm>
#include <cctype>

#include "base/text.h"
#include "wire/limits.h"

namespace kvbus::wire {
namespace {

constexpr std::string_view scheme = "tcp://";

bool is_name(std::string_view host) {
    return !host.empty() && std::ranges::all_of(host, [](unsigned char c) {
        return std::isalnum(c) || c == '.' || c == '-' || c == '_';
    });
}

bool is_ipv6(std::string_view host) {
    return host.find(':') != host.npos && std::ranges::all_of(host, [](unsigned char c) {
               return std::isalnum(c) || c == ':' || c == '.' || c == '%';  // the zone is a name
           });
}

std::optional<std::uint16_t> parse_port(std::string_view digits) {
    const auto port = parse_whole<std::uint16_t>(digits);
    return port == 0 ? std::nullopt : port;
}

}  // namespace

std::optional<TcpUrl> tcp_url_of(std::string_view text) {
    if (text.size() > limits::url_bytes_max || !text.starts_with(scheme)) return std::nullopt;
    const auto authority = text.substr(scheme.size());
    const auto colon = authority.rfind(':');
    if (colon == authority.npos) return std::nullopt;
    const auto port = parse_port(authority.substr(colon + 1));
    if (!port) return std::nullopt;

    auto host = authority.substr(0, colon);
    const bool bracketed = host.size() > 2 && host.front() == '[' && host.back() == ']';
    if (bracketed) host = host.substr(1, host.size() - 2);
    if (bracketed ? !is_ipv6(host) : host != "*" && !is_name(host)) return std::nullopt;
    return TcpUrl{std::string(host), *port, bracketed};
}

std::string text_of(const TcpUrl& url) {
    const std::string host = url.ipv6 ? "[" + url.host + "]" : url.host;
    return std::string(scheme) + host + ":" + std::to_string(url.port);
}

bool is_reachable(const TcpUrl& url) {
    return url.host != "*" && url.host != "0.0.0.0" && url.host != "::";
}

bool is_loopback(const TcpUrl& url) {
    const bool is_ipv4 = url.host.find_first_not_of("0123456789.") == std::string::npos;
    return (is_ipv4 && url.host.starts_with("127.")) || url.host == "lo" || url.host == "::1" ||
           url.host == "localhost";
}

}  // namespace kvbus::wire
