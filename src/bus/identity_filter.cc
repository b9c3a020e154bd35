#include "bus/identity_filter.h"

#include <string_view>
#include <unordered_map>

#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

namespace kvbus::bus {
namespace {

constexpr std::string_view identity_property = "\x08Identity";  // a name, behind its length
constexpr unsigned long_frame_flag = 0x02;

// By descriptor. A connection that ends in its handshake leaves its entry behind. The next accepted one
// replaces that entry, and an outgoing one of the bus receives nothing but a handshake.
thread_local std::unordered_map<int, IdentityFilter> handshakes;

void filter_received(int descriptor, std::span<char> bytes) {
    const auto handshake = handshakes.find(descriptor);
    if (handshake == handshakes.end()) return;
    handshake->second.apply(bytes);
    if (handshake->second.is_done()) handshakes.erase(handshake);
}

}  // namespace

void IdentityFilter::apply(std::span<char> bytes) {
    for (auto byte = bytes.begin(); byte != bytes.end() && !is_done(); ++byte)
        take(*byte);
}

void IdentityFilter::take(char& byte) {
    const auto number = static_cast<unsigned char>(byte);
    switch (field_) {
        case Field::greeting:
            if (--left_ == 0) field_ = Field::flags;
            break;
        case Field::flags:
            left_ = (number & long_frame_flag) != 0 ? 8 : 1;
            field_ = Field::size;
            break;
        case Field::size:
            body_bytes_ = body_bytes_ << 8 | number;
            if (--left_ > 0) break;
            left_ = body_bytes_;
            field_ = left_ > 0 ? Field::body : Field::rest;
            break;
        case Field::body:
            if (byte != identity_property[matched_]) matched_ = 0;
            if (byte == identity_property[matched_] && ++matched_ == identity_property.size()) {
                byte = '_';
                matched_ = 0;
            }
            if (--left_ == 0) field_ = Field::rest;
            break;
        case Field::rest:
            break;
    }
}

void filter_identity_of(int descriptor) {
    handshakes[descriptor] = {};
}

}  // namespace kvbus::bus

// In place of the C library's, for all of this process. ThreadSanitizer would take a call of recvfrom() for
// ours, though it does not see libzmq open and close the descriptor.
extern "C" ssize_t recv(int descriptor, void* buffer, std::size_t size, int flags) {
    const ssize_t received = syscall(SYS_recvfrom, descriptor, buffer, size, flags, nullptr, nullptr);
    if (received > 0)
        kvbus::bus::filter_received(descriptor,
                                    {static_cast<char*>(buffer), static_cast<std::size_t>(received)});
    return received;
}
