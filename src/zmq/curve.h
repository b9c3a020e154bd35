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
[[nodiscard]] std::string public_key_of(const std::string& secret_key);  // Empty for an invalid key.
[[nodiscard]] std::string key_text(std::string_view bytes);              // Empty unless there are 32 bytes.

}  // namespace kvbus::zmq
