// The names in a certificate, read as Go reads them. Any thread.
#pragma once

#include <string>
#include <vector>

struct x509_st;

namespace kvbus::etcd {

[[nodiscard]] unsigned host_check_flags();
[[nodiscard]] std::string common_name_of(const x509_st* certificate);  // Returns the last one, or "".
[[nodiscard]] std::vector<std::string> hosts_of(const x509_st* certificate);
[[nodiscard]] bool names_host(x509_st* certificate, const std::string& host);  // `host` may be an IP address.

}  // namespace kvbus::etcd
