// The names in a certificate, read and matched as Go does. Any thread.
#pragma once

#include <string>
#include <string_view>
#include <vector>

struct x509_st;

namespace kvbus::certificates {

[[nodiscard]] std::string common_name_of(const x509_st* certificate);  // Returns the last one, or "".
// Returns the subject alternative names that are DNS names or IP addresses.
[[nodiscard]] std::vector<std::string> hosts_of(const x509_st* certificate);

[[nodiscard]] bool is_ip_address(const std::string& host);
// `host` may be an IP address. The common name never counts, and a wildcard stands for one whole label.
[[nodiscard]] bool names_host(const x509_st* certificate, const std::string& host);

// etcd's looser rule for the reverse name of a peer's address: a wildcard stands for any number of labels.
[[nodiscard]] bool covers_reverse_name(std::string_view pattern, std::string_view name);

}  // namespace kvbus::certificates
