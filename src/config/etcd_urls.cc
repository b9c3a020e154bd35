#include "config/etcd_urls.h"

#include <algorithm>

#include "config/setting_values.h"

namespace kvbus {

namespace {

Error not_an_etcd_url(std::string_view text, const std::string& prefix = "") {
    return {Code::invalid_argument,
            prefix + '"' + std::string(text) +
                "\" is no URL such as http://127.0.0.1:2379 or https://10.0.0.1:2379"};
}

}  // namespace

Result<std::vector<EtcdUrl>> parse_etcd_urls(std::string_view setting, std::string_view text) {
    std::vector<EtcdUrl> urls;
    for (const std::string_view item : list_items(text)) {
        const std::optional<EtcdUrl> url = etcd_url_of(item);
        if (!url || url->address.port == 0) return not_an_etcd_url(item, std::string(setting) + ": ");
        urls.push_back(*url);
    }
    return urls;
}

Result<std::vector<EtcdUrl>> parse_server_urls(std::string_view text) {
    std::vector<EtcdUrl> urls;
    for (const std::string_view item : nonempty_items(text)) {
        const std::optional<EtcdUrl> url = etcd_url_of(item);
        if (!url) return not_an_etcd_url(item);
        if (std::ranges::count(urls, *url) == 0) urls.push_back(*url);
    }
    if (urls.empty()) return not_an_etcd_url(text);
    return urls;
}

}  // namespace kvbus
