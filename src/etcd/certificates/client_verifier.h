// Verifies client certificates as etcd does, where OpenSSL's rules differ from those of Go. Any thread.
#pragma once

#include <string>

#include "etcd/http/tls.h"

namespace kvbus::etcd {

// Makes the context require the other side's certificate. The context must have loaded its CAs. Returns false
// if the CRL file, which holds any number of lists in PEM or DER, is unusable.
[[nodiscard]] bool verify_clients(ssl_ctx_st* context, const TlsOptions& options);

// Whether a connection must end now that `context` has replaced the one that accepted it.
[[nodiscard]] bool is_revoked(const ssl_st* connection, const ssl_ctx_st* context);

}  // namespace kvbus::etcd
