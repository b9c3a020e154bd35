// What the tunnel is told. Plain data.
#pragma once

#include <optional>
#include <vector>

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
};

}  // namespace kvbus::launcher
