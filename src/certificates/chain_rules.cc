#include "certificates/chain_rules.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <string_view>

#include <openssl/x509v3.h>

#include "certificates/names.h"

namespace kvbus::certificates {
namespace {

constexpr std::array supported_signatures{
    NID_sha256WithRSAEncryption, NID_sha384WithRSAEncryption, NID_sha512WithRSAEncryption, NID_rsassaPss,
    NID_ecdsa_with_SHA256,       NID_ecdsa_with_SHA384,       NID_ecdsa_with_SHA512,       NID_ED25519};
constexpr std::array supported_digests{NID_sha256, NID_sha384, NID_sha512, NID_undef};  // Ed25519 names none.
constexpr std::array supported_curves{NID_secp224r1, NID_X9_62_prime256v1, NID_secp384r1, NID_secp521r1};
constexpr std::array supported_critical_extensions{
    NID_key_usage,          NID_basic_constraints,      NID_subject_alt_name,   NID_name_constraints,
    NID_ext_key_usage,      NID_certificate_policies,   NID_policy_constraints, NID_policy_mappings,
    NID_inhibit_any_policy, NID_crl_distribution_points};

bool contains(const auto& values, int value) {
    return std::ranges::count(values, value) > 0;
}

bool has_supported_key(const X509* certificate) {
    const EVP_PKEY* key = X509_get0_pubkey(certificate);
    const int type = key == nullptr ? NID_undef : EVP_PKEY_get_base_id(key);
    if (type != EVP_PKEY_EC) return type == EVP_PKEY_RSA || type == EVP_PKEY_ED25519;
    std::array<char, 64> curve{};
    return EVP_PKEY_get_group_name(key, curve.data(), curve.size(), nullptr) == 1 &&
           contains(supported_curves, OBJ_sn2nid(curve.data()));
}

bool has_supported_signature(X509* certificate) {
    int digest = NID_undef;
    return contains(supported_signatures, X509_get_signature_nid(certificate)) &&
           X509_get_signature_info(certificate, &digest, nullptr, nullptr, nullptr) == 1 &&
           contains(supported_digests, digest);
}

bool has_unsupported_critical_extension(const X509* certificate) {
    for (int at = -1; (at = X509_get_ext_by_critical(certificate, 1, at)) >= 0;) {
        const int extension = OBJ_obj2nid(X509_EXTENSION_get_object(X509_get_ext(certificate, at)));
        if (!contains(supported_critical_extensions, extension)) return true;
    }
    return false;
}

std::string_view encoding_of(const X509_NAME* name) {
    const unsigned char* bytes = nullptr;
    std::size_t size = 0;
    X509_NAME_get0_der(name, &bytes, &size);
    return {reinterpret_cast<const char*>(bytes), size};
}

}  // namespace

bool fits_purpose(X509* certificate, bool is_of_server) {
    const std::uint32_t wanted = is_of_server ? XKU_SSL_SERVER : XKU_SSL_CLIENT;
    return (X509_get_extended_key_usage(certificate) & (wanted | XKU_ANYEKU)) != 0;
}

int check_certificate(X509* certificate, bool is_of_server) {
    if (!has_supported_key(certificate)) return X509_V_ERR_UNABLE_TO_DECODE_ISSUER_PUBLIC_KEY;
    if (has_unsupported_critical_extension(certificate)) return X509_V_ERR_UNHANDLED_CRITICAL_EXTENSION;
    return fits_purpose(certificate, is_of_server) ? X509_V_OK : X509_V_ERR_INVALID_PURPOSE;
}

// OpenSSL also accepts a root that has only the key usage for it, and compares names without their case.
int check_issuance(X509* certificate, X509* issuer) {
    if (X509_get_version(issuer) == X509_VERSION_3 && (X509_get_extension_flags(issuer) & EXFLAG_CA) == 0)
        return X509_V_ERR_INVALID_CA;
    if (encoding_of(X509_get_issuer_name(certificate)) != encoding_of(X509_get_subject_name(issuer)))
        return X509_V_ERR_SUBJECT_ISSUER_MISMATCH;
    return has_supported_signature(certificate) ? X509_V_OK : X509_V_ERR_CA_MD_TOO_WEAK;
}

int check_name_syntax(const X509* leaf, const X509* authority) {
    const auto is_malformed = [](const std::string& name) {
        return name.starts_with('.') || name.ends_with('.') || name.find("..") != name.npos ||
               std::ranges::any_of(name, [](unsigned char letter) { return letter <= ' ' || letter > '~'; });
    };
    const bool has_constraints = X509_get_ext_by_NID(authority, NID_name_constraints, -1) >= 0;
    return has_constraints && std::ranges::any_of(hosts_of(leaf), is_malformed)
               ? X509_V_ERR_UNSUPPORTED_NAME_SYNTAX
               : X509_V_OK;
}

}  // namespace kvbus::certificates
