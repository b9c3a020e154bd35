// A TCP connection to another member, with TLS or without. Belongs to one thread at a time.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/descriptor.h"
#include "bus/bridge/network.h"
#include "launcher/peers/peer_tls.h"

namespace kvbus::launcher {

class PeerStream final : public bus::Stream {
  public:
    // `certificates` is null for http. `server_host` is empty for an accepted connection.
    PeerStream(Descriptor socket, std::shared_ptr<PeerTls> certificates, const std::string& server_host);

    [[nodiscard]] int fd() const override { return socket_.fd(); }
    [[nodiscard]] Transfer read(std::span<char> buffer) override;
    [[nodiscard]] Transfer write(std::string_view bytes) override;
    [[nodiscard]] bool is_revoked() override;

    // Both functions block. There is no line if the stream closed, the time passed, or the line is too long.
    [[nodiscard]] std::optional<std::string> read_line(Instant deadline);
    [[nodiscard]] bool write_all(std::string_view bytes, Instant deadline);

    [[nodiscard]] const std::optional<etcd::TlsStream>& tls() const { return tls_; }

    std::shared_ptr<void> counted_by;  // The use count of this pointer is the number of connections.

  private:
    [[nodiscard]] bool await(const Transfer& transfer, Instant deadline) const;

    Descriptor socket_;
    std::shared_ptr<PeerTls> certificates_;
    bool is_outgoing_;
    etcd::TlsContext accepted_by_;
    std::optional<etcd::TlsStream> tls_;
};

}  // namespace kvbus::launcher
