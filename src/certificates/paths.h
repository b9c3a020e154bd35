// Searches all paths from a certificate to a trusted one, as Go does. OpenSSL tries only the first issuer
// whose name fits, which fails with a rotated or cross-signed CA. Any thread.
#pragma once

#include <functional>
#include <span>
#include <vector>

struct x509_st;

namespace kvbus::certificates {

// A path begins with the certificate itself, and ends with one of `trusted`. Each signature in it is valid.
using Path = std::vector<x509_st*>;

// Returns whether `accept` has returned true for a path. It gives up after a bounded number of signatures.
[[nodiscard]] bool find_path(x509_st* certificate, std::span<x509_st* const> untrusted,
                             std::span<x509_st* const> trusted,
                             const std::function<bool(const Path&)>& accept);

}  // namespace kvbus::certificates
