// Hides from libzmq the identity that an accepted connection claims, so that the ROUTER assigns it an id.
//
// A ROUTER never reads a connection whose identity is taken, and never frees its messages. No option helps:
// ZMQ_ROUTER_HANDOVER leaks descriptors instead, and ZMQ_ROUTER_RAW cannot answer a REQ socket. So
// identity_filter.cc takes the place of recv(), and renames the property "Identity" in the handshake.
//
// Under CURVE the property is encrypted. So identity_filter.cc also takes the place of the function of
// libsodium that decrypts it. Otherwise a user could claim the identity of another that has just gone, and
// get its replies. The two frames of that handshake come from anybody, so a large one ends its connection.
//
// Invariant: no byte after the handshake of a connection is changed.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

namespace kvbus::bus {

class IdentityFilter {
  public:
    // Takes the next bytes of one connection, in pieces of any size.
    void apply(std::span<char> bytes);
    [[nodiscard]] bool is_done() const { return field_ == Field::rest; }
    [[nodiscard]] bool is_oversized() const { return is_oversized_; }

  private:
    enum class Field : std::uint8_t { greeting, flags, size, body, rest };  // ZMTP 3 has this order.

    void take(char& byte);
    void end_frame();

    Field field_ = Field::greeting;
    std::uint64_t left_ = 64;  // The field has this many bytes left.
    std::uint64_t body_bytes_ = 0;
    bool is_curve_ = false;  // Cleared after the first frame.
    bool bounds_frames_ = false;
    bool is_oversized_ = false;
    std::size_t matched_ = 0;  // Bytes of the property's name that have matched so far.
};

// Call it for a connection that this thread has just accepted, and will read.
void filter_identity_of(int descriptor);

}  // namespace kvbus::bus
