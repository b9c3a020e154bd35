#include "kvctl/offsite/age/cipher.h"

#include <algorithm>
#include <optional>
#include <vector>

#include <sodium.h>

#include "base/check.h"
#include "base/secrets.h"
#include "kvctl/parse_text.h"
#include "kvctl/text_forms.h"
#include "wire/big_endian.h"

namespace kvbus::kvctl::age {
namespace {

constexpr std::string_view version_line = "age-encryption.org/v1", stanza_start = "-> X25519 ";
constexpr std::size_t file_key_bytes = 16, nonce_bytes = 16, tag_bytes = 16, chunk_bytes = 64 << 10;
constexpr std::size_t body_line_bytes = 64, header_bytes_max = 64 << 10;

const unsigned char* bytes_of(std::string_view text) {
    return reinterpret_cast<const unsigned char*>(text.data());
}

std::string view_of(const Key& key) {
    return {key.begin(), key.end()};
}

std::string unpadded_base64(std::string_view bytes) {
    std::string text = base64(bytes);
    std::erase(text, '=');
    return text;
}

// The format allows only the canonical encoding.
std::optional<std::string> parse_unpadded(std::string_view text, std::size_t size) {
    const std::optional<std::string> bytes = parse_base64(std::string(text).append(-text.size() % 4, '='));
    return bytes && bytes->size() == size && unpadded_base64(*bytes) == text ? bytes : std::nullopt;
}

// HKDF-SHA-256 (RFC 5869) with one block of output.
std::string derive_key(std::string_view secret, std::string_view salt, std::string_view purpose) {
    return hmac_sha256(hmac_sha256(salt, secret), std::string(purpose) + '\1');
}

std::array<unsigned char, 12> nonce_of(std::uint64_t chunk, bool is_last) {
    std::array<unsigned char, 12> nonce{};
    wire::store_big_endian(reinterpret_cast<char*>(&nonce[3]), chunk);
    nonce.back() = is_last ? 1 : 0;
    return nonce;
}

void append_sealed(std::string& out, std::string_view plain, std::string_view key, std::uint64_t chunk = 0,
                   bool is_last = false) {
    const std::size_t at = out.size();
    out.resize(at + plain.size() + tag_bytes);
    crypto_aead_chacha20poly1305_ietf_encrypt(reinterpret_cast<unsigned char*>(&out[at]), nullptr,
                                              bytes_of(plain), plain.size(), nullptr, 0, nullptr,
                                              nonce_of(chunk, is_last).data(), bytes_of(key));
}

bool append_opened(std::string& out, std::string_view sealed, std::string_view key, std::uint64_t chunk = 0,
                   bool is_last = false) {
    if (sealed.size() < tag_bytes) return false;
    const std::size_t at = out.size();
    out.resize(at + sealed.size() - tag_bytes);
    return crypto_aead_chacha20poly1305_ietf_decrypt(reinterpret_cast<unsigned char*>(&out[at]), nullptr,
                                                     nullptr, bytes_of(sealed), sealed.size(), nullptr, 0,
                                                     nonce_of(chunk, is_last).data(), bytes_of(key)) == 0;
}

// Either side combines its secret with the other's point. Returns nothing for a point of low order.
std::optional<std::string> wrapping_key(const Identity& own, std::string_view point, std::string_view share,
                                        const Recipient& recipient) {
    Key shared;
    if (crypto_scalarmult(shared.data(), own.key.data(), bytes_of(point)) != 0) return std::nullopt;
    return derive_key(view_of(shared), std::string(share) + view_of(recipient.key),
                      "age-encryption.org/v1/X25519");
}

struct Stanza {
    std::string share;
    std::string wrapped_key;
};
struct FileHeader {
    std::vector<Stanza> stanzas;  // Stanzas for other kinds of keys are skipped.
    std::string_view signed_text;
    std::string mac;
    std::string_view payload;
};

std::optional<FileHeader> parse_header(std::string_view file) {
    std::size_t at = 0;
    const auto next_line = [&]() -> std::optional<std::string_view> {
        const std::size_t end = file.substr(0, header_bytes_max).find('\n', at);
        if (end == std::string_view::npos) return std::nullopt;
        const std::size_t begin = std::exchange(at, end + 1);
        return file.substr(begin, end - begin);
    };
    if (next_line() != version_line) return std::nullopt;
    FileHeader header;
    std::optional<std::string_view> line;
    while ((line = next_line()) && line->starts_with("-> ")) {
        std::optional<std::string_view> body = next_line();
        if (*line == "-> X25519") return std::nullopt;
        if (!line->starts_with(stanza_start)) {
            while (body && body->size() == body_line_bytes)
                body = next_line();
            continue;
        }
        const auto share = parse_unpadded(line->substr(stanza_start.size()), sizeof(Key));
        const auto wrapped_key = parse_unpadded(body.value_or(""), file_key_bytes + tag_bytes);
        if (!share || !wrapped_key) return std::nullopt;
        header.stanzas.push_back({*share, *wrapped_key});
    }
    const auto mac = line && line->starts_with("--- ") ? parse_unpadded(line->substr(4), 32) : std::nullopt;
    if (!line || !mac || file.size() - at < nonce_bytes) return std::nullopt;
    header.signed_text = file.substr(0, at - 1 - line->size() + 3);
    header.mac = *mac;
    header.payload = file.substr(at);
    return header;
}

std::optional<std::string> unwrap_file_key(const FileHeader& header, std::span<const Identity> identities) {
    for (const Identity& identity : identities) {
        const Recipient recipient = recipient_of(identity);
        for (const auto& [share, wrapped_key] : header.stanzas) {
            const std::optional<std::string> key = wrapping_key(identity, share, share, recipient);
            if (std::string file_key; key && append_opened(file_key, wrapped_key, *key)) return file_key;
        }
    }
    return std::nullopt;
}

}  // namespace

std::string encrypt(std::string_view plain, std::span<const Recipient> recipients) {
    KV_CHECK(!recipients.empty() && recipients.size() <= recipients_max, "the caller counts the recipients");
    const std::string file_key = secret_random(file_key_bytes), nonce = secret_random(nonce_bytes);
    std::string file = std::string(version_line) + '\n';
    for (const Recipient& recipient : recipients) {
        const Identity ephemeral = new_identity();
        const std::string share = view_of(recipient_of(ephemeral).key);
        const std::optional<std::string> key =
            wrapping_key(ephemeral, view_of(recipient.key), share, recipient);
        KV_CHECK(key.has_value(), "parse_recipients() refuses points of low order");
        std::string wrapped_key;
        append_sealed(wrapped_key, file_key, key.value_or(""));
        file +=
            std::string(stanza_start) + unpadded_base64(share) + '\n' + unpadded_base64(wrapped_key) + '\n';
    }
    file += "---";
    file += ' ' + unpadded_base64(hmac_sha256(derive_key(file_key, "", "header"), file)) + '\n' + nonce;

    const std::string payload_key = derive_key(file_key, nonce, "payload");
    file.reserve(file.size() + plain.size() + (plain.size() / chunk_bytes + 1) * tag_bytes);
    for (std::uint64_t chunk = 0;; ++chunk, plain.remove_prefix(chunk_bytes)) {
        const bool is_last = plain.size() <= chunk_bytes;
        append_sealed(file, plain.substr(0, chunk_bytes), payload_key, chunk, is_last);
        if (is_last) return file;
    }
}

Result<std::string> decrypt(std::string_view file, std::span<const Identity> identities) {
    KV_CHECK(sodium_init() >= 0, "libsodium cannot be used");
    const std::optional<FileHeader> header = parse_header(file);
    if (!header) return Error{Code::damaged, "it does not begin like a file of age"};
    const std::optional<std::string> file_key = unwrap_file_key(*header, identities);
    if (!file_key)
        return Error{Code::permission_denied,
                     "it is encrypted to other keys than the given ones, or its header is damaged"};
    if (!is_same_secret(hmac_sha256(derive_key(*file_key, "", "header"), header->signed_text), header->mac))
        return Error{Code::damaged, "its header was altered"};

    const std::string payload_key = derive_key(*file_key, header->payload.substr(0, nonce_bytes), "payload");
    std::string_view sealed = header->payload.substr(nonce_bytes);
    std::string plain;
    plain.reserve(sealed.size());
    for (std::uint64_t chunk = 0;; ++chunk, sealed.remove_prefix(chunk_bytes + tag_bytes)) {
        const bool is_last = sealed.size() <= chunk_bytes + tag_bytes;
        const bool is_needless = chunk > 0 && sealed.size() == tag_bytes;
        if (is_needless ||
            !append_opened(plain, sealed.substr(0, chunk_bytes + tag_bytes), payload_key, chunk, is_last))
            return Error{Code::damaged, "it is altered or cut off after byte " +
                                            std::to_string(file.size() - sealed.size())};
        if (is_last) return plain;
    }
}

}  // namespace kvbus::kvctl::age
