// Key pairs of CURVE, as the 40 characters of Z85 that libzmq takes. Any thread.
#pragma once

#include <string>
#include <string_view>

namespace kvbus::zmq {

struct KeyPair {
    std::string public_key;
    std::string secret_key;
};

[[nodiscard]] KeyPair make_key_pair();
[[nodiscard]] std::string public_key_of(const std::string& secret_key);  // empty when it is no key
[[nodiscard]] std::string key_text(std::string_view bytes);              // of 32; empty for any other number

}  // namespace kvbus::zmq
