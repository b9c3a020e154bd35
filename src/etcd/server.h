// The loop thread: listens, gives each connection its turns, and stops.
#pragma once

#include <kvbus/error.h>

#include "etcd/certificates/file_watch.h"
#include "etcd/gateway.h"
#include "etcd/http/tls.h"

namespace kvbus::etcd {

// Until SIGTERM or SIGINT is read from `signals`, a signalfd. Reloads the TLS files when they change, and at
// SIGHUP. `tls` is none unless a URL has https. Errors: in_use, io (it cannot listen);
// ClusterView::fatal_error().
[[nodiscard]] Result<void> serve(Gateway& gateway, TlsContext tls, FileWatch tls_files, int signals);

}  // namespace kvbus::etcd
