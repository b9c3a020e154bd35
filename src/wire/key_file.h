// The text of a key file: lines of TOML, which pyzmq's load_certificate() reads too. Pure.
//
// The secret key is the last line, so that half a file is never taken for a whole one.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include <kvbus/auth.h>
#include <kvbus/error.h>

namespace kvbus::wire {

struct KeyFile {
    std::string name;
    std::string public_key{};
    std::string secret_key{};
    std::string server_key{};       // The cluster's public key.
    std::string next_server_key{};  // Set during a rotation.
    std::vector<std::string> endpoints{};

    // Only a member's file has the following fields.
    std::string server_secret_key{};
    std::vector<NamedKey> nodes{};    // Peers admitted until the state reaches `auth_revision`.
    std::uint64_t auth_revision = 0;  // 0: until its state has this cluster key
    std::string root_key{};           // The first start gives root this public key.
    ClusterId cluster{};              // `auth_revision` applies to this cluster only, not to a restored one.

    [[nodiscard]] bool is_of_node() const { return !server_secret_key.empty(); }
    friend bool operator==(const KeyFile&, const KeyFile&) = default;
};

[[nodiscard]] std::string text_of(const KeyFile& file);

// Takes the bytes as any editor saves them. Errors: invalid_argument, with the line and never a secret.
[[nodiscard]] Result<KeyFile> parse_key_file(std::string_view bytes);

}  // namespace kvbus::wire
