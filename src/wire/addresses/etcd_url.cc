#include "wire/addresses/etcd_url.h"

#include <algorithm>

#include "base/text.h"
#include "wire/socket_directory.h"

namespace kvbus {

std::optional<EtcdUrl> etcd_url_of(std::string_view text) {
    constexpr std::string_view separator = "://";
    const std::string protocol = lower_case(text.substr(0, text.find(separator)));
    std::string rest(text.substr(std::min(text.size(), protocol.size() + separator.size())));
    if (rest.ends_with('/')) rest.pop_back();
    if (protocol == "unix" || protocol == "unixs") {
        const auto is_allowed = [](unsigned char byte) { return byte >= ' ' && byte != ','; };
        if (rest.empty() || rest.size() > wire::socket_path_bytes_max ||
            !std::ranges::all_of(rest, is_allowed))
            return std::nullopt;
        return EtcdUrl{protocol == "unixs", {"localhost"}, rest};
    }
    // The bus has no use for port 0, so its parser refuses that.
    const bool takes_any_port = rest.ends_with(":0");
    if (takes_any_port) rest.back() = '1';
    std::optional<wire::TcpUrl> address = wire::tcp_url_of("tcp://" + rest);
    if (!address || (protocol != "http" && protocol != "https")) return std::nullopt;
    if (takes_any_port) address->port = 0;
    return EtcdUrl{protocol == "https", *address};
}

std::string text_of(const EtcdUrl& url) {
    if (!url.socket_path.empty()) return (url.has_tls ? "unixs://" : "unix://") + url.socket_path;
    return text_of(url.address).replace(0, 3, url.has_tls ? "https" : "http");
}

std::string text_of(std::span<const EtcdUrl> urls) {
    return joined_by(urls, ",", [](const EtcdUrl& url) { return text_of(url); });
}

EtcdUrl reachable(EtcdUrl url) {
    if (!wire::is_reachable(url.address)) url.address.host = url.address.ipv6 ? "::1" : "127.0.0.1";
    return url;
}

}  // namespace kvbus
