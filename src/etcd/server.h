// The loop thread: listens, gives each connection its turns, and stops.
#pragma once

#include <kvbus/error.h>

#include "etcd/gateway.h"
#include "etcd/tls.h"

namespace kvbus::etcd {

// Until SIGTERM or SIGINT is read from `signals`, a signalfd; at SIGHUP it reads the certificates anew. `tls`
// is none unless a URL has https. Errors: in_use, io (it cannot listen).
[[nodiscard]] Result<void> serve(Gateway& gateway, TlsContext tls, int signals);

}  // namespace kvbus::etcd
