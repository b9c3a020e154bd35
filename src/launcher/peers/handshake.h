// The beginning of a connection between members. It blocks, so each one has a thread of its own.
//
// The side that connects completes the TLS handshake, if there is TLS, and sends the line "kvbus SOCKET". The
// other side answers "kvbus ok", or "kvbus starting". All further bytes are ZeroMQ's.
//
// Invariant: no byte reaches a node before the other side's certificate was accepted.
#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <string>

#include "base/log.h"
#include "launcher/peers/peer_stream.h"
#include "launcher/peers/peer_tls.h"

namespace kvbus::launcher {

// What all connections share. Any thread.
class Handshakes {
  public:
    // `tls` is null without certificates.
    Handshakes(std::shared_ptr<PeerTls> tls, PeerOptions options)
        : tls_(std::move(tls)), options_(std::move(options)) {}

    // Both log the reason of a failure, and return nothing then. The second returns the wanted socket.
    [[nodiscard]] std::unique_ptr<PeerStream> connect(std::string_view socket,
                                                      const wire::PeerAddress& member);
    [[nodiscard]] std::string_view answer(PeerStream& peer, bool is_starting);

  private:
    [[nodiscard]] std::vector<EtcdUrl> urls_to_try(const wire::PeerAddress& member) const;
    // An error without a message is not logged.
    [[nodiscard]] Result<std::string_view> admit(PeerStream& peer, const std::string& address);
    [[nodiscard]] Result<std::unique_ptr<PeerStream>> connect_at(std::string_view socket, const EtcdUrl& url);
    [[nodiscard]] Result<void> greet(PeerStream& peer, std::string_view socket);
    void warn(const std::string& topic, const std::string& line);

    std::shared_ptr<PeerTls> tls_;
    const PeerOptions options_;
    const LinkTimeouts timeouts_ = options_.timeouts;
    std::mutex mutex_;
    std::map<std::string, LogGate> gates_;  // Rate limits of warnings, by topic.
};

}  // namespace kvbus::launcher
