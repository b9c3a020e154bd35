#include "client/endpoint_url.h"

#include <algorithm>
#include <string>

#include "client/links/etcd_endpoints.h"
#include "wire/addresses/etcd_url.h"
#include "wire/limits.h"
#include "wire/socket_directory.h"
#include "wire/tcp_url.h"

namespace kvbus::client {
namespace {

std::string printable(std::string_view text) {
    std::string result(text.substr(0, wire::limits::url_bytes_max));
    std::ranges::replace_if(
        result, [](unsigned char c) { return c < ' ' || c >= 0x7f; }, '?');
    return result;
}

}  // namespace

Result<void> validate_endpoint_url(std::string_view url, bool takes_etcd_urls) {
    if (takes_etcd_urls && is_etcd_endpoint(url)) {
        if (const auto parsed = etcd_url_of(url);
            parsed && (parsed->address.port != 0 || !parsed->socket_path.empty()))
            return {};
        return Error{Code::invalid_argument, "endpoint \"" + printable(url) +
                                                 "\" is neither a client URL with a port, such as "
                                                 "https://127.0.0.1:2379, nor tcp://HOST:PORT"};
    }
    if (url.starts_with(wire::ipc_scheme) && url.substr(wire::ipc_scheme.size()).starts_with('/')) {
        if (url.size() <= wire::ipc_scheme.size() + wire::socket_path_bytes_max) return {};
        return Error{Code::invalid_argument, "endpoint \"" + printable(url) +
                                                 "\": the path of a Unix socket has at most 107 bytes; use a "
                                                 "symbolic link to its directory"};
    }
    const auto parsed = wire::tcp_url_of(url);
    if (parsed && parsed->host != "*") return {};
    const bool lacks_brackets = std::ranges::count(url, ':') > 2;  // tcp://::1:4370
    return Error{Code::invalid_argument, "endpoint \"" + printable(url) +
                                             "\" is not of the form tcp://HOST:PORT, as in " +
                                             (lacks_brackets ? "tcp://[::1]:4370" : "tcp://127.0.0.1:4370")};
}

}  // namespace kvbus::client
