#include "zmq/curve.h"

#include <array>
#include <cstdint>

#include <zmq.h>

#include "base/check.h"

namespace kvbus::zmq {
namespace {

constexpr std::size_t binary_key_bytes = 32;
using KeyText = std::array<char, binary_key_bytes * 5 / 4 + 1>;

}  // namespace

KeyPair make_key_pair() {
    KeyText open{}, secret{};
    KV_CHECK(zmq_curve_keypair(open.data(), secret.data()) == 0, "libzmq was built without CURVE");
    return {open.data(), secret.data()};
}

std::string public_key_of(const std::string& secret_key) {
    KeyText open{};
    const bool is_key =
        secret_key.size() + 1 == open.size() && zmq_curve_public(open.data(), secret_key.c_str()) == 0;
    return is_key ? open.data() : "";
}

std::string key_text(std::string_view bytes) {
    KeyText text{};
    if (bytes.size() == binary_key_bytes)
        zmq_z85_encode(text.data(), reinterpret_cast<const std::uint8_t*>(bytes.data()), bytes.size());
    return text.data();
}

}  // namespace kvbus::zmq
