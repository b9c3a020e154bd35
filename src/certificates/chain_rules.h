// What Go demands of each certificate in a chain, where OpenSSL demands less or something else. Any thread.
#pragma once

#include <openssl/x509.h>

namespace kvbus::certificates {

// Go looks at the extended key usage alone, and honours "any".
[[nodiscard]] bool fits_purpose(X509* certificate, bool is_of_server);

// These return X509_V_OK, or the error that describes the broken rule best.
[[nodiscard]] int check_certificate(X509* certificate, bool is_of_server);
[[nodiscard]] int check_issuance(X509* certificate, X509* issuer);
// Under an authority with name constraints, each name of the leaf must be one that they can judge.
[[nodiscard]] int check_name_syntax(const X509* leaf, const X509* authority);

}  // namespace kvbus::certificates
