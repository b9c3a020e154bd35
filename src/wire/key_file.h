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
    std::string server_key{};       // the cluster's, public
    std::string next_server_key{};  // the same, while it is renewed
    std::vector<std::string> endpoints{};

    // Of a node only.
    std::string server_secret_key{};
    std::vector<NamedKey> nodes{};    // which it lets in, until its state has reached `auth_revision`
    std::uint64_t auth_revision = 0;  // 0: until its state has this cluster key
    std::string root_key{};           // public, for the first start
    ClusterId cluster{};              // whose revision that is: a restored cluster counts anew

    [[nodiscard]] bool is_of_node() const { return !server_secret_key.empty(); }
    friend bool operator==(const KeyFile&, const KeyFile&) = default;
};

[[nodiscard]] std::string text_of(const KeyFile& file);

// Takes the bytes as any editor saves them. Errors: invalid_argument, with the line and never a secret.
[[nodiscard]] Result<KeyFile> parse_key_file(std::string_view bytes);

}  // namespace kvbus::wire
