#include "etcd/certificates/client_verifier.h"

#include <algorithm>
#include <fstream>
#include <memory>
#include <sstream>
#include <vector>

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include "base/check.h"
#include "etcd/certificates/names.h"

namespace kvbus::etcd {
namespace {

constexpr std::string_view crl_begin_line = "-----BEGIN X509 CRL-----";

// Owned by a TLS context.
class ClientVerifier {
  public:
    static ClientVerifier& install(SSL_CTX* context, const TlsOptions& options);
    // Returns null if clients need no certificate.
    [[nodiscard]] static const ClientVerifier* of(const SSL_CTX* context);

    [[nodiscard]] bool load_revocation_lists(const std::string& path);
    [[nodiscard]] bool trusts_any(const STACK_OF(X509) * chain) const;
    [[nodiscard]] bool revokes_any(const STACK_OF(X509) * chain) const;

  private:
    using Certificate = std::unique_ptr<X509, decltype(&X509_free)>;
    using RevocationList = std::unique_ptr<X509_CRL, decltype(&X509_CRL_free)>;

    bool take_der(std::string_view& bytes);
    bool take_pem(std::string_view& bytes);
    static int verify(int is_good, X509_STORE_CTX* check);
    [[nodiscard]] bool revokes(const X509* certificate) const;
    [[nodiscard]] bool is_signed_by_trusted_ca(X509* certificate) const;
    [[nodiscard]] bool allows(X509* certificate) const;
    [[nodiscard]] bool fits_purpose(X509* certificate) const;

    TlsOptions options_;
    std::vector<Certificate> authorities_;
    std::vector<RevocationList> lists_;
};

int verifier_slot() {
    static const int slot = SSL_CTX_get_ex_new_index(
        0, nullptr, nullptr, nullptr, [](void*, void* verifier, CRYPTO_EX_DATA*, int, long, void*) {
            delete static_cast<ClientVerifier*>(verifier);
        });
    return slot;
}

bool is_valid_now(const X509* certificate) {
    return X509_cmp_timeframe(nullptr, X509_get0_notBefore(certificate), X509_get0_notAfter(certificate)) ==
           0;
}

bool has_subject(const X509* certificate, const X509_NAME* name) {
    return X509_NAME_cmp(X509_get_subject_name(certificate), name) == 0;
}

ClientVerifier& ClientVerifier::install(SSL_CTX* context, const TlsOptions& options) {
    auto* verifier = new ClientVerifier;
    verifier->options_ = options;
    KV_CHECK(SSL_CTX_set_ex_data(context, verifier_slot(), verifier) == 1);
    X509_STORE* store = SSL_CTX_get_cert_store(context);
    X509_STORE_set_flags(store, X509_V_FLAG_PARTIAL_CHAIN);  // A trusted CA need not be a root.
    SSL_CTX_set_verify(context, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, verify);
    STACK_OF(X509)* trusted = X509_STORE_get1_all_certs(store);
    while (X509* authority = sk_X509_shift(trusted)) {
        verifier->authorities_.emplace_back(authority, X509_free);
        // OpenSSL would otherwise parse the extensions in the first handshakes, on several threads at once.
        X509_check_purpose(authority, -1, 0);
        SSL_CTX_add_client_CA(context, authority);  // Clients choose their certificate by this list.
    }
    sk_X509_free(trusted);
    return *verifier;
}

const ClientVerifier* ClientVerifier::of(const SSL_CTX* context) {
    return static_cast<const ClientVerifier*>(SSL_CTX_get_ex_data(context, verifier_slot()));
}

bool ClientVerifier::take_der(std::string_view& bytes) {
    const auto *begin = reinterpret_cast<const unsigned char*>(bytes.data()), *end = begin;
    X509_CRL* list = d2i_X509_CRL(nullptr, &end, std::ssize(bytes));
    if (list == nullptr) return false;
    lists_.emplace_back(list, X509_CRL_free);
    bytes.remove_prefix(static_cast<std::size_t>(end - begin));
    return true;
}

// OpenSSL's reader skips an indented block, which would leave its certificates valid.
bool ClientVerifier::take_pem(std::string_view& bytes) {
    constexpr std::string_view end_line = "-----END X509 CRL-----";
    const std::size_t end = bytes.find(end_line, crl_begin_line.size());
    if (end == bytes.npos) return false;
    std::vector<unsigned char> base64(bytes.begin() + crl_begin_line.size(), bytes.begin() + end);
    std::erase_if(base64, [](unsigned char byte) { return byte <= ' '; });
    bytes.remove_prefix(end + end_line.size());
    std::string der(base64.size(), '\0');
    std::string_view list = der;
    return EVP_DecodeBlock(reinterpret_cast<unsigned char*>(der.data()), base64.data(),
                           static_cast<int>(base64.size())) > 0 &&
           take_der(list);
}

// Text between the lists is skipped. Other bytes may be a list that is cut off.
bool ClientVerifier::load_revocation_lists(const std::string& path) {
    const std::string file = (std::ostringstream() << std::ifstream(path).rdbuf()).str();
    for (std::string_view rest = file; !rest.empty();) {
        const auto byte = static_cast<unsigned char>(rest.front());
        if (rest.starts_with(crl_begin_line)) {
            if (!take_pem(rest)) return false;
        } else if (byte != (V_ASN1_SEQUENCE | V_ASN1_CONSTRUCTED) || !take_der(rest)) {
            if (byte < '\t') return false;
            rest.remove_prefix(1);
        }
    }
    ERR_clear_error();
    return !lists_.empty();
}

bool ClientVerifier::trusts_any(const STACK_OF(X509) * chain) const {
    for (int i = 0; i < sk_X509_num(chain); ++i) {
        X509* certificate = sk_X509_value(chain, i);
        for (const Certificate& authority : authorities_)
            if (X509_cmp(certificate, authority.get()) == 0) return true;
    }
    return is_signed_by_trusted_ca(sk_X509_value(chain, 0));
}

// As in etcd, a list is trusted without a valid signature or date, and a CA needs no list. A listed serial
// number is revoked, unless another trusted CA has issued the list.
bool ClientVerifier::revokes(const X509* certificate) const {
    return std::ranges::any_of(lists_, [&](const RevocationList& list) {
        if (X509_CRL_get0_by_serial(list.get(), nullptr, X509_get0_serialNumber(certificate)) != 1)
            return false;
        const X509_NAME* issuer = X509_CRL_get_issuer(list.get());
        return X509_NAME_cmp(issuer, X509_get_issuer_name(certificate)) == 0 ||
               std::ranges::none_of(authorities_, [&](const Certificate& authority) {
                   return has_subject(authority.get(), issuer);
               });
    });
}

bool ClientVerifier::revokes_any(const STACK_OF(X509) * chain) const {
    for (int i = 0; i < sk_X509_num(chain); ++i)
        if (revokes(sk_X509_value(chain, i))) return true;
    return false;
}

// OpenSSL takes a certificate with its authority's subject, and without a key identifier, for self-signed.
bool ClientVerifier::is_signed_by_trusted_ca(X509* certificate) const {
    return std::ranges::any_of(authorities_, [&](const Certificate& owned) {
        X509* authority = owned.get();
        return has_subject(authority, X509_get_issuer_name(certificate)) && X509_check_ca(authority) != 0 &&
               is_valid_now(authority) && fits_purpose(authority) && !revokes(authority) &&
               X509_get_ext_by_NID(authority, NID_name_constraints, -1) < 0 &&
               X509_verify(certificate, X509_get0_pubkey(authority)) == 1;
    });
}

// Go looks at the extended key usage alone, and honours "any".
bool ClientVerifier::fits_purpose(X509* certificate) const {
    const std::uint32_t wanted = options_.is_outgoing ? XKU_SSL_SERVER : XKU_SSL_CLIENT;
    return (X509_get_extended_key_usage(certificate) & (wanted | XKU_ANYEKU)) != 0;
}

bool ClientVerifier::allows(X509* certificate) const {
    if (options_.allowed_names.empty() && options_.allowed_hosts.empty()) return true;
    return std::ranges::count(options_.allowed_names, common_name_of(certificate)) > 0 ||
           std::ranges::any_of(options_.allowed_hosts,
                               [&](const std::string& host) { return names_host(certificate, host); });
}

// OpenSSL calls this for each error that it finds, and for each certificate of the chain.
int ClientVerifier::verify(int is_good, X509_STORE_CTX* check) {
    const auto* ssl =
        static_cast<const SSL*>(X509_STORE_CTX_get_ex_data(check, SSL_get_ex_data_X509_STORE_CTX_idx()));
    const ClientVerifier& verifier = *of(SSL_get_SSL_CTX(ssl));
    X509* certificate = X509_STORE_CTX_get_current_cert(check);
    const int error = X509_STORE_CTX_get_error(check);
    const bool is_accepted =
        is_good == 1 || (error == X509_V_ERR_INVALID_PURPOSE && verifier.fits_purpose(certificate)) ||
        (error == X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT && verifier.is_signed_by_trusted_ca(certificate));
    if (!is_accepted) return 0;
    if (!verifier.allows(X509_STORE_CTX_get0_cert(check))) {
        X509_STORE_CTX_set_error(check, X509_V_ERR_APPLICATION_VERIFICATION);
        return 0;
    }
    const bool is_revoked = verifier.revokes(certificate);
    X509_STORE_CTX_set_error(check, is_revoked ? X509_V_ERR_CERT_REVOKED : X509_V_OK);
    return is_revoked ? 0 : 1;
}

}  // namespace

bool verify_clients(SSL_CTX* context, const TlsOptions& options) {
    ClientVerifier& verifier = ClientVerifier::install(context, options);
    return options.client_crl_file.empty() || verifier.load_revocation_lists(options.client_crl_file);
}

// A handshake in progress would be judged by the former lists.
bool is_revoked(const SSL* connection, const SSL_CTX* context) {
    const ClientVerifier* verifier = ClientVerifier::of(context);
    if (verifier == nullptr) return false;
    const auto* chain = SSL_get0_verified_chain(connection);
    return SSL_is_init_finished(connection) == 0 || verifier->revokes_any(chain) ||
           !verifier->trusts_any(chain);
}

}  // namespace kvbus::etcd
