#include "kvctl/offsite/age/keys.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <span>

#include <sodium.h>

#include "base/invalid_input.h"
#include "base/secrets.h"
#include "base/text.h"
#include "kvctl/offsite/saved_lines.h"

namespace kvbus::kvctl::age {
namespace {

// Bech32 (BIP 173): a prefix, the digit 1, and groups of five bits, of which the last six are a checksum.
constexpr std::string_view bech32_letters = "qpzry9x8gf2tvdw0s3jn54khce6mua7l";
constexpr std::string_view public_prefix = "age", secret_prefix = "age-secret-key-";
constexpr std::size_t key_groups = 52, checksum_groups = 6;

std::uint32_t checksum_of(std::string_view prefix, std::span<const unsigned> groups) {
    std::uint32_t sum = 1;
    const auto add = [&sum](unsigned group) {
        constexpr std::array generators{0x3b6a57b2U, 0x26508e6dU, 0x1ea119faU, 0x3d4233ddU, 0x2a1462b3U};
        const std::uint32_t carry = sum >> 25;
        sum = ((sum & 0x1ffffff) << 5) ^ group;
        for (std::size_t bit = 0; bit < generators.size(); ++bit)
            if (((carry >> bit) & 1) != 0) sum ^= generators[bit];
    };
    for (const char letter : prefix)
        add(static_cast<unsigned>(letter) >> 5);
    add(0);
    for (const char letter : prefix)
        add(static_cast<unsigned>(letter) & 31);
    std::ranges::for_each(groups, add);
    return sum ^ 1;
}

std::string encode_key(std::string_view prefix, const Key& key) {
    std::array<unsigned, key_groups + checksum_groups> groups{};
    for (std::size_t bit = 0; bit < 8 * key.size(); ++bit)
        groups[bit / 5] |= ((key[bit / 8] >> (7 - bit % 8)) & 1U) << (4 - bit % 5);
    const std::uint32_t checksum = checksum_of(prefix, groups);
    for (std::size_t group = 0; group < checksum_groups; ++group)
        groups[key_groups + group] = (checksum >> (5 * (checksum_groups - 1 - group))) & 31;
    std::string text = std::string(prefix) + '1';
    for (const unsigned group : groups)
        text += bech32_letters[group];
    return text;
}

// Encoding the result again checks the prefix, the letters, the padding and the checksum.
std::optional<Key> decode_key(std::string_view prefix, const std::string& text) {
    if (text.size() != prefix.size() + 1 + key_groups + checksum_groups) return std::nullopt;
    Key key{};
    for (std::size_t bit = 0; bit < 8 * key.size(); ++bit) {
        const std::size_t group = bech32_letters.find(text[prefix.size() + 1 + bit / 5]);
        key[bit / 8] |= static_cast<unsigned char>(((group >> (4 - bit % 5)) & 1) << (7 - bit % 8));
    }
    return encode_key(prefix, key) == text ? std::optional(key) : std::nullopt;
}

template <class Kind>
Result<std::vector<Kind>> parse_keys(std::string_view saved, std::string_view prefix, const char* wanted) {
    const Result<std::vector<offsite::SavedLine>> lines = offsite::saved_lines(saved);
    if (!lines) return lines.error();
    std::vector<Kind> keys;
    for (const offsite::SavedLine& line : *lines) {
        const std::string text = lower_case(line.text), place = "line " + std::to_string(line.number);
        if (const std::optional<Key> key = decode_key(prefix, text)) {
            keys.push_back({*key});
        } else if (decode_key(secret_prefix, text)) {
            return invalid_input(place + " is a secret key, which must stay off this host; give " + wanted);
        } else if (decode_key(public_prefix, text)) {
            return invalid_input(place + " is a public key, which cannot decrypt; give " + wanted);
        } else {
            return invalid_input(place + " is not " + wanted +
                                 "; it is mistyped, or is a key of SSH, of a plugin, or with a passphrase");
        }
    }
    if (keys.empty()) return invalid_input(std::string("there is no key; give ") + wanted);
    return keys;
}

}  // namespace

Identity new_identity() {
    Identity identity{};
    std::ranges::copy(secret_random(identity.key.size()), identity.key.begin());
    return identity;
}

Recipient recipient_of(const Identity& identity) {
    Recipient recipient{};
    crypto_scalarmult_base(recipient.key.data(), identity.key.data());
    return recipient;
}

std::string text_of(const Recipient& recipient) {
    return encode_key(public_prefix, recipient.key);
}

std::string text_of(const Identity& identity) {
    return upper_case(encode_key(secret_prefix, identity.key));
}

Result<std::vector<Recipient>> parse_recipients(std::string_view saved) {
    Result<std::vector<Recipient>> keys = parse_keys<Recipient>(saved, public_prefix, "a public key, age1…");
    if (!keys) return keys;
    // A point of low order would give everybody the same shared secret.
    for (const Recipient& recipient : *keys)
        if (Key shared;
            crypto_scalarmult(shared.data(), new_identity().key.data(), recipient.key.data()) != 0)
            return invalid_input(text_of(recipient) + " has no secret key; make another one");
    return keys;
}

Result<std::vector<Identity>> parse_identities(std::string_view saved) {
    return parse_keys<Identity>(saved, secret_prefix, "a secret key, AGE-SECRET-KEY-1…");
}

}  // namespace kvbus::kvctl::age
