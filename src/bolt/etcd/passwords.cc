#include "bolt/etcd/passwords.h"

#include <vector>

#include "base/secrets.h"
#include "base/text.h"
#include "machine/auth.h"
#include "wire/auth.h"

namespace kvbus::bolt {
namespace {

constexpr std::string_view bcrypt_digits = "./ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789";
constexpr std::size_t salt_digits = 22;

// Regroups a stream of bits, the highest first. The last group is padded with zeros.
std::string regrouped(std::string_view groups, int from_bits, int to_bits) {
    std::string result;
    std::uint32_t pending = 0;
    int bits = 0;
    for (const unsigned char group : groups) {
        pending = pending << from_bits | group;
        for (bits += from_bits; bits >= to_bits; bits -= to_bits)
            result += static_cast<char>(pending >> (bits - to_bits) & ((1U << to_bits) - 1));
    }
    if (bits > 0) result += static_cast<char>(pending << (to_bits - bits) & ((1U << to_bits) - 1));
    return result;
}

std::vector<std::string_view> parts_of(std::string_view text) {
    std::vector<std::string_view> parts;
    while (text.starts_with('$')) {
        text.remove_prefix(1);
        parts.push_back(text.substr(0, text.find('$')));
        text.remove_prefix(parts.back().size());
    }
    return parts;
}

// Returns 0 if the text is not a number.
std::uint32_t number_in(std::string_view text) {
    return parse_whole<std::uint32_t>(text).value_or(0);
}

std::optional<PasswordHash> parse_bcrypt(std::string_view cost, std::string_view digits) {
    if (digits.size() != salt_digits + wire::bcrypt_verifier_bytes ||
        digits.find_first_not_of(bcrypt_digits) != digits.npos)
        return std::nullopt;
    std::string values;
    for (const char digit : digits.substr(0, salt_digits))
        values += static_cast<char>(bcrypt_digits.find(digit));
    return PasswordHash{regrouped(values, 6, 8).substr(0, wire::password_salt_bytes), 0, number_in(cost),
                        std::string(digits.substr(salt_digits))};
}

std::optional<PasswordHash> parse_argon(const std::vector<std::string_view>& parts) {
    PasswordHash hash{from_hex(parts[3]).value_or(""), number_in(parts[1]), number_in(parts[2]),
                      from_hex(parts[4]).value_or("")};
    if (hash.memory_kib == 0 || hash.verifier.size() != wire::password_proof_bytes) return std::nullopt;
    return hash;
}

}  // namespace

std::optional<PasswordHash> parse_password_hash(std::string_view text) {
    const std::vector<std::string_view> parts = parts_of(text);
    std::optional<PasswordHash> hash;
    if (parts.size() == 3 && (parts[0] == "2a" || parts[0] == "2b" || parts[0] == "2y"))
        hash = parse_bcrypt(parts[1], parts[2]);
    if (parts.size() == 5 && parts[0] == "kvbus") hash = parse_argon(parts);
    return hash && !wire::check_password_recipe(*hash) ? hash : std::nullopt;
}

std::string text_of(const PasswordHash& password) {
    if (password.salt.empty()) return {};
    if (machine::is_bcrypt(password))
        return bcrypt_setting('a', password.passes, password.salt) + password.verifier;
    return "$kvbus$" + std::to_string(password.memory_kib) + "$" + std::to_string(password.passes) + "$" +
           to_hex(password.salt) + "$" + to_hex(password.verifier);
}

std::string bcrypt_setting(char variant, std::uint32_t cost, std::string_view salt) {
    std::string setting = std::string("$2") + variant + (cost < 10 ? "$0" : "$") + std::to_string(cost) + "$";
    for (const unsigned char value : regrouped(salt, 8, 6))
        setting += bcrypt_digits[value];
    return setting;
}

}  // namespace kvbus::bolt
