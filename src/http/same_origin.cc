#include "http/same_origin.h"

namespace kvbus::http {
namespace {

bool names_loopback(const std::string& host) {
    const bool has_port = host.find(':') != std::string::npos && !host.ends_with(']');
    const auto url = wire::tcp_url_of("tcp://" + host + (has_port ? "" : ":80"));
    return url && is_loopback_address(*url);
}

}  // namespace

bool is_loopback_address(const wire::TcpUrl& url) {
    const bool is_ipv4 = url.host.find_first_not_of("0123456789.") == std::string::npos;
    return url.host == "localhost" || url.host == "::1" || (is_ipv4 && url.host.starts_with("127."));
}

std::optional<std::string> foreign_origin_of(const Request& request, const std::string& program) {
    if (!names_loopback(request.host))
        return program +
               " answers under the names of this machine only: open http://127.0.0.1 or "
               "http://localhost, with its port";
    const bool only_reads = request.method == "GET" || request.method == "HEAD";
    if (only_reads && request.path == "/") return std::nullopt;
    const bool is_own_site =
        request.fetch_site.empty() || request.fetch_site == "same-origin" || request.fetch_site == "none";
    const bool is_own_origin =
        request.origin == "http://" + request.host || (only_reads && request.origin.empty());
    if (is_own_site && is_own_origin) return std::nullopt;
    return program + " answers its own page only; a script says so with the header 'Origin: http://" +
           request.host + "'";
}

}  // namespace kvbus::http
