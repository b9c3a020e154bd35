// The names in a certificate, read as Go reads them. Any thread.
#pragma once

#include <string>
#include <vector>

struct x509_st;

namespace kvbus::etcd {

[[nodiscard]] unsigned host_check_flags();                             // for OpenSSL
[[nodiscard]] std::string common_name_of(const x509_st* certificate);  // the last one; empty if it has none
[[nodiscard]] std::vector<std::string> hosts_of(const x509_st* certificate);
[[nodiscard]] bool names_host(x509_st* certificate, const std::string& host);  // a DNS name or an IP address

}  // namespace kvbus::etcd
