// What the tunnel is told. Plain data.
#pragma once

#include <optional>
#include <vector>

#include "base/network/link_timeouts.h"
#include "etcd/http/tls.h"
#include "wire/tcp_url.h"

namespace kvbus::launcher {

struct PeerTlsOptions {
    etcd::TlsOptions incoming;
    etcd::TlsOptions outgoing;
    bool checks_address = true;  // a certificate that names hosts must name the one that connects
};

struct TunnelOptions {
    std::vector<wire::TcpUrl> listen;
    std::optional<PeerTlsOptions> tls;
    LinkTimeouts timeouts{};  // those of the node, which waits behind the tunnel
};

}  // namespace kvbus::launcher
