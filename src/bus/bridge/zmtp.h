// The part of ZMTP 3.1 (ZeroMQ's RFC 37) that libzmq speaks between kvbus's sockets: the NULL mechanism, and
// messages of one frame. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

namespace kvbus::bus {

enum class ZmtpRole : std::uint8_t { dealer, router };

// Returns the greeting and the command READY.
[[nodiscard]] std::string zmtp_handshake(ZmtpRole role);
void append_zmtp_header(std::string& out, std::size_t message_bytes);

// Invariant: it holds only bytes that have arrived, and at most one frame of them.
class ZmtpDecoder {
  public:
    using OnMessage = std::function<void(std::string)>;

    explicit ZmtpDecoder(std::size_t message_bytes_max) : message_bytes_max_(message_bytes_max) {}

    // Returns false if the other side has broken the protocol. The decoder is then of no further use.
    [[nodiscard]] bool consume(std::string_view bytes, const OnMessage& on_message);
    [[nodiscard]] bool is_handshake_done() const { return is_handshake_done_; }

  private:
    enum class Field : std::uint8_t { greeting, flags, size, body };
    static constexpr std::size_t greeting_bytes = 64;

    [[nodiscard]] bool end_field(std::string content, const OnMessage& on_message);
    void expect(Field field, std::size_t bytes);

    std::size_t message_bytes_max_;
    Field field_ = Field::greeting;
    std::size_t field_bytes_ = greeting_bytes;
    std::string partial_;
    bool is_command_ = false;
    bool is_handshake_done_ = false;
};

}  // namespace kvbus::bus
