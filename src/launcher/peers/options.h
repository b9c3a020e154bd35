// The settings of the peer port. Plain data.
#pragma once

#include <optional>
#include <vector>

#include "base/link_timeouts.h"
#include "etcd/http/tls.h"
#include "wire/addresses/peer_address.h"

namespace kvbus::launcher {

struct PeerTlsOptions {
    etcd::TlsOptions incoming;
    etcd::TlsOptions outgoing;
    bool checks_address = true;  // A certificate that names hosts must name the one that connects.
};

struct PeerOptions {
    std::vector<EtcdUrl> listen;
    std::vector<wire::PeerAddress> initial_members;  // Source of the URLs that the log still lacks.
    bool forwards_clients = false;                   // gRPC at an http port reaches etcd's API.
    std::optional<PeerTlsOptions> tls;
    LinkTimeouts timeouts{};
};

}  // namespace kvbus::launcher
