// Hides from libzmq the identity that an accepted connection claims, so that the ROUTER assigns it an id.
//
// A ROUTER never reads a connection whose identity is taken, and never frees its messages. No option helps:
// ZMQ_ROUTER_HANDOVER leaks descriptors instead, and ZMQ_ROUTER_RAW cannot answer a REQ socket. So
// identity_filter.cc takes the place of recv(), and renames the property "Identity" in the handshake.
//
// Always: no byte after the first frame of a connection is changed.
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

  private:
    enum class Field : std::uint8_t { greeting, flags, size, body, rest };  // of ZMTP 3, in their order

    void take(char& byte);

    Field field_ = Field::greeting;
    std::uint64_t left_ = 64;  // bytes of the field
    std::uint64_t body_bytes_ = 0;
    std::size_t matched_ = 0;  // bytes of the property's name
};

// For a connection that this thread has just accepted, and will read.
void filter_identity_of(int descriptor);

}  // namespace kvbus::bus
