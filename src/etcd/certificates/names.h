// The names in a certificate, read as Go reads them. Any thread.
#pragma once

#include <string>
#include <vector>

#include <openssl/x509v3.h>

namespace kvbus::etcd {

// Only subject alternative names are hosts, and a wildcard is a whole label.
constexpr unsigned host_check_flags =
    X509_CHECK_FLAG_NEVER_CHECK_SUBJECT | X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS;

[[nodiscard]] std::string common_name_of(const X509* certificate);  // the last one; empty if it has none
[[nodiscard]] std::vector<std::string> hosts_of(const X509* certificate);
[[nodiscard]] bool names_host(X509* certificate, const std::string& host);  // a DNS name or an IP address

}  // namespace kvbus::etcd
