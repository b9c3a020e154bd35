// ZMTP on a Stream. Owned by one thread, and never blocks.
//
// Invariant: one call moves a bounded number of bytes, so that a snapshot's encryption delays no heartbeat.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/poll_set.h"
#include "bus/bridge/network.h"
#include "bus/bridge/zmtp.h"

namespace kvbus::bus {

class ZmtpConnection {
  public:
    // The bytes must stay valid until the next call.
    using NextMessage = std::function<std::optional<std::string_view>()>;

    ZmtpConnection(std::unique_ptr<Stream> stream, ZmtpRole role, std::size_t message_bytes_max,
                   Instant handshake_deadline);

    void poll_for(PollSet& polled) const;
    [[nodiscard]] Instant deadline() const;
    void receive(Instant now, const PollSet& polled, const ZmtpDecoder::OnMessage& on_message);
    // Sends the handshake, and once that is complete the messages of `next`.
    void send(const NextMessage& next = {});

    [[nodiscard]] bool is_closed() const { return stream_ == nullptr; }
    [[nodiscard]] bool is_handshake_done() const { return decoder_.is_handshake_done(); }
    [[nodiscard]] bool has_protocol_error() const { return has_protocol_error_; }

  private:
    void fill_output(const NextMessage& next);

    std::unique_ptr<Stream> stream_;
    ZmtpDecoder decoder_;
    Instant next_check_;  // Applies to the handshake, and later to the certificate.
    bool may_have_input_ = true;
    bool has_protocol_error_ = false;
    std::string output_;
    std::size_t written_ = 0;  // Bytes of output_ that are sent.
    std::string_view rest_;    // The part of the current message that is not in output_ yet.
};

}  // namespace kvbus::bus
