// The URLs at which kvetcd listens, and which kvd tells the members of. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include <kvbus/error.h>

#include "config/settings_file.h"
#include "wire/tcp_url.h"

namespace kvbus {

constexpr std::string_view default_etcd_url = "http://127.0.0.1:2379";

struct EtcdUrl {
    bool has_tls = false;
    wire::TcpUrl address;
};

// http://HOST:PORT or https://HOST:PORT, one or several. Errors: invalid_argument, with `setting`.
[[nodiscard]] Result<std::vector<EtcdUrl>> parse_etcd_urls(std::string_view setting, std::string_view text);
[[nodiscard]] std::string text_of(const EtcdUrl& url);

// What the section [etcd] has clients connect to, unchecked.
[[nodiscard]] std::string etcd_urls_in(const Settings& section);

// As Member::etcd_urls has them. Errors: invalid_argument, also when nobody could connect to one.
[[nodiscard]] Result<std::string> advertised_etcd_urls(std::string_view text);

}  // namespace kvbus
