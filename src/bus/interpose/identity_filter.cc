#include "bus/interpose/identity_filter.h"

#include <cerrno>
#include <string_view>
#include <unordered_map>
#include <utility>

#include <sodium.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "bus/interpose/part_counter.h"

namespace kvbus::bus {
namespace {

constexpr std::string_view identity_property = "\x08Identity";  // The first byte is the length.
constexpr unsigned long_frame_flag = 0x02;
constexpr std::uint64_t greeting_behind_mechanism = 52;  // Counts from the mechanism's first letter.
constexpr std::uint64_t curve_frame_bytes_max = 4 << 10;

// CurveZMQ's command INITIATE: its nonce, and the bytes before the properties in its box.
constexpr std::string_view initiate_nonce = "CurveZMQINITIATE";
constexpr std::size_t initiate_properties_at = crypto_box_ZEROBYTES + 128;

void rename_identity(std::span<char> properties) {
    const std::string_view text(properties.data(), properties.size());
    for (std::size_t at = text.find(identity_property); at != text.npos;
         at = text.find(identity_property, at))
        properties[at + identity_property.size() - 1] = '_';
}

struct Inspection {
    IdentityFilter handshake;
    PartCounter parts;
};

// Indexed by descriptor. A closed connection leaves a stale entry, which is harmless: the next accepted
// connection replaces it, and an outgoing connection of the bus receives only a handshake.
thread_local std::unordered_map<int, Inspection> inspections;

// Returns false if the connection must be closed.
bool filter_received(int descriptor, std::span<char> bytes) {
    const auto found = inspections.find(descriptor);
    if (found == inspections.end()) return true;
    auto& [handshake, parts] = found->second;
    handshake.apply(bytes);
    if (!handshake.is_oversized() && parts.take({bytes.data(), bytes.size()})) return true;
    inspections.erase(found);
    return false;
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
            if (left_ == greeting_behind_mechanism) bounds_frames_ = is_curve_ = byte == 'C';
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
            is_oversized_ = bounds_frames_ && left_ > curve_frame_bytes_max;
            field_ = is_oversized_ ? Field::rest : Field::body;
            if (left_ == 0) end_frame();
            break;
        case Field::body:
            if (byte != identity_property[matched_]) matched_ = 0;
            if (byte == identity_property[matched_] && ++matched_ == identity_property.size()) {
                byte = '_';
                matched_ = 0;
            }
            if (--left_ == 0) end_frame();
            break;
        case Field::rest:
            break;
    }
}

void IdentityFilter::end_frame() {
    field_ = std::exchange(is_curve_, false) ? Field::flags : Field::rest;
    body_bytes_ = 0;
}

void filter_identity_of(int descriptor) {
    inspections[descriptor] = {};
}

}  // namespace kvbus::bus

// Overrides the C library's function for the whole process. The raw system call bypasses ThreadSanitizer,
// which does not see libzmq open and close the descriptor.
extern "C" ssize_t recv(int descriptor, void* buffer, std::size_t size, int flags) {
    const ssize_t received = syscall(SYS_recvfrom, descriptor, buffer, size, flags, nullptr, nullptr);
    if (received <= 0 || kvbus::bus::filter_received(
                             descriptor, {static_cast<char*>(buffer), static_cast<std::size_t>(received)}))
        return received;
    errno = ECONNRESET;
    return -1;
}

// Overrides libsodium's function for the whole process. libzmq calls it only in handshakes.
extern "C" int crypto_box_open(unsigned char* plain, const unsigned char* box, unsigned long long bytes,
                               const unsigned char* nonce, const unsigned char* public_key,
                               const unsigned char* secret_key) {
    using namespace kvbus::bus;
    const int status =
        crypto_box_curve25519xsalsa20poly1305_open(plain, box, bytes, nonce, public_key, secret_key);
    const std::string_view purpose(reinterpret_cast<const char*>(nonce), initiate_nonce.size());
    if (status == 0 && purpose == initiate_nonce && bytes > initiate_properties_at)
        rename_identity(std::span(reinterpret_cast<char*>(plain), bytes).subspan(initiate_properties_at));
    return status;
}
