#include "config/etcd_urls.h"

#include <algorithm>

#include "config/setting_values.h"
#include "wire/limits.h"

namespace kvbus {

namespace {

Error not_an_etcd_url(std::string_view setting, std::string_view text) {
    return {Code::invalid_argument,
            std::string(setting) + ": \"" + std::string(text) +
                "\" is no URL such as http://127.0.0.1:2379 or https://10.0.0.1:2379"};
}

}  // namespace

Result<std::vector<EtcdUrl>> parse_etcd_urls(std::string_view setting, std::string_view text) {
    std::vector<EtcdUrl> urls;
    for (const std::string_view item : list_items(text)) {
        const std::optional<EtcdUrl> url = etcd_url_of(item);
        if (!url || url->address.port == 0) return not_an_etcd_url(setting, item);
        urls.push_back(*url);
    }
    return urls;
}

Result<std::vector<EtcdUrl>> parse_server_urls(std::string_view setting, std::string_view text) {
    std::vector<EtcdUrl> urls;
    for (const std::string_view item : list_items(text)) {
        const std::optional<EtcdUrl> url = etcd_url_of(item);
        if (!url && !item.empty()) return not_an_etcd_url(setting, item);
        if (url && std::ranges::count(urls, *url) == 0) urls.push_back(*url);
    }
    if (urls.empty()) return not_an_etcd_url(setting, text);
    return urls;
}

std::string etcd_urls_in(const Settings& section) {
    for (const char* key : {"advertise-client-urls", "listen-client-urls"})
        if (std::string urls = text_in(section, key); !urls.empty()) return urls;
    return std::string(default_etcd_url);
}

Result<std::string> advertised_etcd_urls(std::string_view text) {
    if (text.empty()) return std::string();
    const std::string setting = "--advertise-etcd, or the URLs of [etcd]";
    const auto urls = parse_server_urls(setting, text);
    if (!urls) return urls.error();
    std::string joined;
    for (const EtcdUrl& url : *urls) {
        if (!wire::is_reachable(url.address))
            return Error{Code::invalid_argument,
                         setting + ": clients cannot connect to " + text_of(url) +
                             "; name this machine's address in advertise-client-urls"};
        joined.append(joined.empty() ? "" : ",").append(text_of(url));
    }
    if (joined.size() <= wire::limits::etcd_urls_bytes_max) return joined;
    return Error{Code::invalid_argument, setting + ": they take more than 1 KiB; name fewer"};
}

}  // namespace kvbus
