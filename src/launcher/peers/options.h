// The settings of the peer port. Plain data.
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

struct PeerOptions {
    std::vector<wire::TcpUrl> listen;
    std::optional<PeerTlsOptions> tls;
    LinkTimeouts timeouts{};
};

}  // namespace kvbus::launcher
