// Judges client certificates as etcd does, where OpenSSL's rules differ from those of Go. Any thread.
#pragma once

#include <string>

#include "etcd/http/tls.h"

namespace kvbus::etcd {

// Makes the context, which has loaded its trusted authorities, demand a certificate of the other side. The
// CRL file has any number of lists in PEM or DER. False: that file is unusable.
[[nodiscard]] bool verify_clients(ssl_ctx_st* context, const TlsOptions& options);

// Whether a connection must end now that `context` has replaced the one that accepted it.
[[nodiscard]] bool is_revoked(const ssl_st* connection, const ssl_ctx_st* context);

}  // namespace kvbus::etcd
