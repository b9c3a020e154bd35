#include "kvd/peers/peer_port_client.h"

#include <utility>

#include "base/link_timeouts.h"
#include "bus/bridge/join_relay.h"
#include "client/extensions.h"

namespace kvbus::kvd {

std::unique_ptr<Client> peer_port_client(const Config& config, std::vector<std::string> peer_urls,
                                         std::chrono::milliseconds timeout) {
    const Duration handshake = LinkTimeouts::for_election_timeout(config.election_timeout).handshake;
    const auto dial = [network = config.network, handshake](const std::string& url) {
        return bus::dial_as_joiner(*network, *wire::tcp_url_of(url), handshake);
    };
    return client::make_hosted(
        {.endpoints = std::move(peer_urls), .timeout = timeout, .stay_on_endpoints = true}, {.dial = dial});
}

}  // namespace kvbus::kvd
