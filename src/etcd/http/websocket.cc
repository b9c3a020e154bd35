// One JSON call over a WebSocket (RFC 6455), as etcd's gateway serves it: the client's messages are the body
// of a POST, and each reply is one text message.
#include <algorithm>
#include <array>
#include <optional>
#include <utility>

#include <openssl/evp.h>
#include <openssl/sha.h>

#include "etcd/http/serial_protocol.h"

namespace kvbus::etcd {
namespace {

enum class Opcode : std::uint8_t { continuation = 0, text = 1, binary = 2, close = 8, ping = 9, pong = 10 };
enum class CloseCode : std::uint16_t { normal = 1000, protocol_error = 1002 };

constexpr unsigned final_bit = 0x80, reserved_bits = 0x70, opcode_bits = 0x0f, mask_bit = 0x80;
constexpr std::size_t short_length_max = 125, length_in_2_bytes = 126, length_in_8_bytes = 127;

std::string accept_value_of(const std::string& key) {
    const std::string text = key + "258EAFA5-E914-47DA-95CA-C5AB0DC85B11";  // RFC 6455, 1.3
    std::array<unsigned char, SHA_DIGEST_LENGTH> digest{};
    SHA1(reinterpret_cast<const unsigned char*>(text.data()), text.size(), digest.data());
    std::array<unsigned char, 2 * digest.size()> base64{};
    const int size = EVP_EncodeBlock(base64.data(), digest.data(), digest.size());
    return {base64.begin(), base64.begin() + size};
}

std::string big_endian_bytes(std::uint64_t number, std::size_t bytes) {
    std::string out;
    while (bytes-- > 0)
        out += static_cast<char>(number >> 8 * bytes);
    return out;
}

std::string frame_head_of(Opcode opcode, std::size_t length, bool is_final = true) {
    const std::string first(1, static_cast<char>(static_cast<unsigned>(opcode) | (is_final ? final_bit : 0)));
    if (length <= short_length_max) return first + static_cast<char>(length);
    return length <= UINT16_MAX ? first + static_cast<char>(length_in_2_bytes) + big_endian_bytes(length, 2)
                                : first + static_cast<char>(length_in_8_bytes) + big_endian_bytes(length, 8);
}

// A client's frame whose payload is arriving.
struct IncomingFrame {
    Opcode opcode;
    bool is_valid;
    std::uint64_t bytes_left;
    std::array<char, 4> mask{};

    [[nodiscard]] bool is_control() const { return opcode >= Opcode::close; }

    // Returns nothing until the head is complete.
    static std::optional<IncomingFrame> take_head(ByteQueue& input) {
        const std::string_view bytes = input.view();
        if (bytes.size() < 2) return std::nullopt;
        const unsigned first = static_cast<unsigned char>(bytes[0]),
                       second = static_cast<unsigned char>(bytes[1]);
        const std::size_t code = second & ~mask_bit;
        IncomingFrame frame{static_cast<Opcode>(first & opcode_bits), false, code};
        const bool is_known = frame.is_control() ? frame.opcode <= Opcode::pong && (first & final_bit) != 0 &&
                                                       code <= short_length_max
                                                 : frame.opcode <= Opcode::binary;
        frame.is_valid = is_known && (first & reserved_bits) == 0 && (second & mask_bit) != 0;
        if (!frame.is_valid) return frame;
        const std::size_t length_bytes = code == length_in_8_bytes ? 8 : code == length_in_2_bytes ? 2 : 0;
        const std::size_t head_bytes = 2 + length_bytes + frame.mask.size();
        if (bytes.size() < head_bytes) return std::nullopt;
        if (length_bytes > 0) frame.bytes_left = 0;
        for (const unsigned char byte : bytes.substr(2, length_bytes))
            frame.bytes_left = frame.bytes_left << 8 | byte;
        bytes.copy(frame.mask.data(), frame.mask.size(), 2 + length_bytes);
        input.drop(head_bytes);
        return frame;
    }

    // Returns as much of the payload as has arrived.
    std::string take_payload(ByteQueue& input) {
        std::string payload(input.view().substr(0, bytes_left));
        input.drop(payload.size());
        bytes_left -= payload.size();
        for (std::size_t at = 0; at < payload.size(); ++at)
            payload[at] = static_cast<char>(payload[at] ^ mask[at % mask.size()]);
        std::rotate(mask.begin(), mask.begin() + payload.size() % mask.size(), mask.end());
        return payload;
    }
};

class WebSocket final : public SerialProtocol {
  public:
    WebSocket(Host host, WebSocketRequest request) : SerialProtocol(std::move(host)) {
        constexpr std::string_view bearer = "Bearer,";
        handshake_ =
            "HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
            "Sec-WebSocket-Accept: " +
            accept_value_of(request.key) + "\r\n";
        if (std::string_view token = request.protocols; token.starts_with(bearer)) {
            token.remove_prefix(std::min(token.size(), token.find_first_not_of(' ', bearer.size())));
            request.head.add_field("authorization", token);
            handshake_ += "Sec-WebSocket-Protocol: Bearer\r\n";
        }
        handshake_ += "\r\n";
        request.head.is_post = true;
        receiver_ = host_.route(std::move(request.head), *this);
        send_handshake();
    }
    ~WebSocket() override { release_receiver(); }

    void produce(std::string& out, std::size_t bytes) override {
        advance();
        move_output(out, bytes);
        send_pong();
        notify_if_drained();
        advance();
    }

    void shut_down() override {}  // The server ends the call.
    [[nodiscard]] bool is_over() const override { return is_closed_ && output_.empty(); }

  private:
    // --- the requests ---

    void advance() override {
        while (!is_closed_ && step()) {
        }
        if (!is_closed_) return;
        input_.drop(input_.size());
        release_receiver();
    }

    // The receiver finds the ends of the JSON objects, so those of messages do not matter.
    bool step() {
        if (!frame_) frame_ = IncomingFrame::take_head(input_);
        if (!frame_) return false;
        if (!frame_->is_valid) {
            close(CloseCode::protocol_error);
        } else if (frame_->is_control()) {
            if (input_.size() < frame_->bytes_left) return false;
            take_control(frame_->take_payload(input_));
        } else if (frame_->bytes_left > 0) {
            if (input_.empty() || !receiver_->wants_more()) return false;
            receiver_->receive(frame_->take_payload(input_));
        }
        if (frame_->bytes_left == 0) frame_.reset();
        return true;
    }

    // Only the latest ping needs an answer (RFC 6455, 5.5.3).
    void take_control(const std::string& payload) {
        if (frame_->opcode == Opcode::close) close(CloseCode::normal);
        if (frame_->opcode != Opcode::ping) return;
        pong_ = frame_head_of(Opcode::pong, payload.size()) + payload;
        send_pong();
    }

    // --- the replies ---

    void send_handshake() { output_.append(std::exchange(handshake_, {})); }

    void send_pong() {
        if (!is_closed_ && frame_bytes_left_ == 0 && output_.size() < stream_unsent_max)
            output_.append(std::exchange(pong_, {}));
    }

    // Within a frame, the connection just ends.
    void close(CloseCode code) {
        send_handshake();
        const std::string payload = big_endian_bytes(static_cast<std::uint16_t>(code), 2);
        if (frame_bytes_left_ == 0) output_.append(frame_head_of(Opcode::close, payload.size()) + payload);
        abort();
    }

    void respond(int status, Content content, std::string_view body) override {
        if (handshake_.empty()) {
            write(body);
            return close(CloseCode::normal);
        }
        handshake_ = response_head_of(status, content) + "Content-Length: " + std::to_string(body.size()) +
                     "\r\nConnection: close\r\n\r\n" + std::string(body);
        abort();
    }

    void begin(Content /*content*/) override { send_handshake(); }

    void write(std::string_view piece) override {
        if (piece.empty()) return;
        if (frame_bytes_left_ == 0) {
            output_.append(frame_head_of(is_fragmented_ ? Opcode::continuation : Opcode::text, piece.size(),
                                         !is_fragmented_));
        } else {
            frame_bytes_left_ -= piece.size();
        }
        output_.append(piece);
        send_pong();
        host_.wake();
    }

    // A message of unknown size is the call's only one, and ends with the call.
    void join_writes(std::size_t bytes) override {
        is_fragmented_ = bytes == 0;
        frame_bytes_left_ = bytes;
        output_.append(frame_head_of(Opcode::text, bytes, !is_fragmented_));
    }

    void end(const Status& /*status*/) override {
        if (is_fragmented_) output_.append(frame_head_of(Opcode::continuation, 0));
        close(CloseCode::normal);
    }

    void abort() override {
        is_closed_ = true;
        host_.wake();
    }

    std::string handshake_;  // It is empty once it is in the output.
    std::optional<IncomingFrame> frame_;
    std::size_t frame_bytes_left_ = 0;  // The last frame in the output lacks so many.
    bool is_fragmented_ = false;
    std::string pong_;  // It waits for the end of that frame.
    bool is_closed_ = false;
};

}  // namespace

std::unique_ptr<Protocol> make_websocket(Host host, WebSocketRequest request) {
    return std::make_unique<WebSocket>(std::move(host), std::move(request));
}

}  // namespace kvbus::etcd
