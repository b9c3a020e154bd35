#include "config/etcd_urls.h"

#include "config/setting_values.h"
#include "wire/limits.h"

namespace kvbus {

Result<std::vector<EtcdUrl>> parse_etcd_urls(std::string_view setting, std::string_view text) {
    std::vector<EtcdUrl> urls;
    for (const std::string_view item : list_items(text)) {
        std::string word(item);
        if (word.ends_with('/')) word.pop_back();
        const bool has_tls = word.starts_with("https://");
        const auto address = has_tls || word.starts_with("http://")
                                 ? wire::tcp_url_of("tcp" + word.substr(word.find(':')))
                                 : std::nullopt;
        if (!address)
            return Error{Code::invalid_argument,
                         std::string(setting) + ": \"" + word +
                             "\" is no URL such as http://127.0.0.1:2379 or https://10.0.0.1:2379"};
        urls.push_back({has_tls, *address});
    }
    return urls;
}

std::string text_of(const EtcdUrl& url) {
    return text_of(url.address).replace(0, 3, url.has_tls ? "https" : "http");
}

std::string etcd_urls_in(const Settings& section) {
    for (const char* key : {"advertise-client-urls", "listen-client-urls"})
        if (std::string urls = text_in(section, key); !urls.empty()) return urls;
    return std::string(default_etcd_url);
}

Result<std::string> advertised_etcd_urls(std::string_view text) {
    if (text.empty()) return std::string();
    const std::string setting = "--advertise-etcd, or the URLs of [etcd]";
    const auto urls = parse_etcd_urls(setting, text);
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
