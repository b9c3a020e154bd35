// Looks for keys of etcd's API v2, which neither a snapshot nor a watch shows. Any thread.
#pragma once

#include "grpc/transport.h"

namespace kvbus::migration {

// Warns if the member does not answer HTTP/1 at this URL. Errors: unsupported, with the remedy; closed.
[[nodiscard]] Result<void> check_no_v2_keys(const EtcdUrl& url, const grpc::TlsContext& tls);

}  // namespace kvbus::migration
