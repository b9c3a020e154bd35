// X25519 keys in the text forms of age (c2sp.org/age): age1… is public, and AGE-SECRET-KEY-1… is secret.
#pragma once

#include <array>
#include <string>
#include <string_view>
#include <vector>

#include <kvbus/error.h>

namespace kvbus::kvctl::age {

using Key = std::array<unsigned char, 32>;
struct Recipient {
    Key key;
};
struct Identity {
    Key key;
};

[[nodiscard]] Identity new_identity();
[[nodiscard]] Recipient recipient_of(const Identity& identity);
[[nodiscard]] std::string text_of(const Recipient& recipient);
[[nodiscard]] std::string text_of(const Identity& identity);

// Both take a file as people save it, with one key a line and comments after #. There must be a key. Errors
// name the line but never repeat it, since it may be a secret.
[[nodiscard]] Result<std::vector<Recipient>> parse_recipients(std::string_view saved);
[[nodiscard]] Result<std::vector<Identity>> parse_identities(std::string_view saved);

}  // namespace kvbus::kvctl::age
