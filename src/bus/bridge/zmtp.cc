#include "bus/bridge/zmtp.h"

#include <utility>

#include "base/check.h"
#include "wire/big_endian.h"

namespace kvbus::bus {
namespace {

using namespace std::string_view_literals;

constexpr std::uint8_t zmtp_long = 0x02, zmtp_command = 0x04;
constexpr std::size_t command_bytes_max = 1024;
constexpr std::string_view signature_and_version = "\xff\0\0\0\0\0\0\0\x01\x7f\x03\x01"sv;
constexpr std::size_t major_version_at = 10;
constexpr std::string_view null_mechanism = "NULL\0"sv;
constexpr std::size_t greeting_filler_bytes = 47;
constexpr std::string_view ready_command = "\x05READY";

bool is_greeting(std::string_view bytes) {
    return bytes.front() == signature_and_version.front() && bytes[major_version_at] >= 3 &&
           bytes.substr(signature_and_version.size()).starts_with(null_mechanism);
}

}  // namespace

std::string zmtp_handshake(ZmtpRole role) {
    std::string ready(ready_command);
    ready.append("\x0bSocket-Type\0\0\0\x06"sv).append(role == ZmtpRole::dealer ? "DEALER" : "ROUTER");
    ready.append("\x08Identity\0\0\0\0"sv);
    std::string bytes(signature_and_version);
    bytes.append(null_mechanism).append(greeting_filler_bytes, '\0');
    return bytes + char{zmtp_command} + static_cast<char>(ready.size()) + ready;
}

void append_zmtp_header(std::string& out, std::size_t message_bytes) {
    if (message_bytes <= UINT8_MAX) {
        out += {'\0', static_cast<char>(message_bytes)};
        return;
    }
    const std::uint64_t size = message_bytes;
    out.append(1, char{zmtp_long}).append(sizeof size, '\0');
    wire::store_big_endian(out.data() + out.size() - sizeof size, size);
}

bool ZmtpDecoder::consume(std::string_view bytes, const OnMessage& on_message) {
    for (;;) {
        KV_CHECK(partial_.size() <= field_bytes_);
        const std::string_view piece = bytes.substr(0, field_bytes_ - partial_.size());
        partial_.append(piece);
        bytes.remove_prefix(piece.size());
        if (partial_.size() < field_bytes_) return true;
        if (!end_field(std::exchange(partial_, {}), on_message)) return false;
    }
}

void ZmtpDecoder::expect(Field field, std::size_t bytes) {
    field_ = field;
    field_bytes_ = bytes;
}

bool ZmtpDecoder::end_field(std::string content, const OnMessage& on_message) {
    const auto first = static_cast<std::uint8_t>(content[0]);
    switch (field_) {
        case Field::greeting:
            expect(Field::flags, 1);
            return is_greeting(content);
        case Field::flags:
            is_command_ = (first & zmtp_command) != 0;
            expect(Field::size, (first & zmtp_long) != 0 ? sizeof(std::uint64_t) : 1);
            return (first & ~(zmtp_long | zmtp_command)) == 0 && (is_command_ || is_handshake_done_);
        case Field::size:
            expect(Field::body,
                   content.size() == 1 ? first : wire::load_big_endian<std::uint64_t>(content.data()));
            return field_bytes_ <= (is_command_ ? command_bytes_max : message_bytes_max_);
        case Field::body:
            expect(Field::flags, 1);
            is_handshake_done_ = is_handshake_done_ || content.starts_with(ready_command);
            if (!is_command_) on_message(std::move(content));
            return is_handshake_done_;
    }
    return false;
}

}  // namespace kvbus::bus
