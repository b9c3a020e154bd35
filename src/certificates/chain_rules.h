// What Go demands of each certificate in a chain, where OpenSSL demands less or something else. Any thread.
#pragma once

struct x509_st;

namespace kvbus::certificates {

// Go looks at the extended key usage alone, and honours "any".
[[nodiscard]] bool fits_purpose(x509_st* certificate, bool is_of_server);

// Each check returns X509_V_OK, or the error that describes the broken rule best.
[[nodiscard]] int check_certificate(x509_st* certificate, bool is_of_server);
[[nodiscard]] int check_issuance(x509_st* certificate, x509_st* issuer);
// Under an authority with name constraints, each name of the leaf must be one that they can judge.
[[nodiscard]] int check_name_syntax(const x509_st* leaf, const x509_st* authority);

}  // namespace kvbus::certificates
