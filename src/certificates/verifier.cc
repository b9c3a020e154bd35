#include "certificates/verifier.h"

#include <algorithm>
#include <array>
#include <memory>
#include <utility>

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include "base/check.h"
#include "certificates/chain_rules.h"
#include "certificates/names.h"
#include "certificates/paths.h"
#include "certificates/revocation_lists.h"

namespace kvbus::certificates {
namespace {

// Owned by a TLS context.
class Verifier {
  public:
    Verifier(SSL_CTX* context, Policy policy);

    [[nodiscard]] const Policy& policy() const { return policy_; }
    [[nodiscard]] bool load_revocation_lists() {
        return policy_.crl_file.empty() || lists_.load(policy_.crl_file);
    }
    [[nodiscard]] bool trusts_any(const STACK_OF(X509) * chain) const;
    [[nodiscard]] bool revokes_any(const STACK_OF(X509) * chain) const;

  private:
    using Certificate = std::unique_ptr<X509, decltype(&X509_free)>;

    static int verify_any_path(X509_STORE_CTX* check, void* verifier);
    static int verify(int is_good, X509_STORE_CTX* check);
    [[nodiscard]] bool is_excused(int error, X509* certificate) const;
    [[nodiscard]] int check_chain(const STACK_OF(X509) * chain) const;
    [[nodiscard]] int check_names(const X509* certificate, const SSL* connection) const;
    [[nodiscard]] bool revokes(const X509* certificate) const;
    [[nodiscard]] bool is_signed_by_trusted_ca(X509* certificate) const;

    Policy policy_;
    std::vector<Certificate> authorities_;
    RevocationLists lists_;
};

// Returns where a context or connection owns its Data.
template <class Data, int owner>
int slot_of() {
    static const int slot = CRYPTO_get_ex_new_index(
        owner, 0, nullptr, nullptr, nullptr,
        [](void*, void* data, CRYPTO_EX_DATA*, int, long, void*) { delete static_cast<Data*>(data); });
    return slot;
}
constexpr auto verifier_slot = slot_of<Verifier, CRYPTO_EX_INDEX_SSL_CTX>;
constexpr auto server_host_slot = slot_of<std::string, CRYPTO_EX_INDEX_SSL>;

// Returns null if the context verifies nothing.
const Verifier* verifier_of(const SSL_CTX* context) {
    return static_cast<const Verifier*>(SSL_CTX_get_ex_data(context, verifier_slot()));
}

std::string expected_server_of(const SSL* connection) {
    const auto* host = static_cast<const std::string*>(SSL_get_ex_data(connection, server_host_slot()));
    return host == nullptr ? "" : *host;
}

bool is_valid_now(const X509* certificate) {
    return X509_cmp_timeframe(nullptr, X509_get0_notBefore(certificate), X509_get0_notAfter(certificate)) ==
           0;
}

bool has_subject(const X509* certificate, const X509_NAME* name) {
    return X509_NAME_cmp(X509_get_subject_name(certificate), name) == 0;
}

// OpenSSL would compare the authority key identifier, which may name the serial number of a CA that has been
// issued again. Go only orders its candidates by that extension, and the path's signatures are valid.
int is_issuer_in_path(X509_STORE_CTX* check, X509* certificate, X509* issuer) {
    const Path& path = *static_cast<const Path*>(X509_STORE_CTX_get_app_data(check));
    return std::ranges::search(path, std::array{certificate, issuer}).empty() ? 0 : 1;
}

// Repeats the failed `check` with only these certificates. If that passes, `check` takes over its result.
bool verify_path(X509_STORE_CTX* check, Path path) {
    using Stack = std::unique_ptr<STACK_OF(X509), void (*)(STACK_OF(X509)*)>;
    const auto stack_of = [](std::span<X509* const> certificates) {
        Stack stack(sk_X509_new_null(), [](STACK_OF(X509) * owned) { sk_X509_free(owned); });
        for (X509* certificate : certificates)
            KV_CHECK(sk_X509_push(stack.get(), certificate) > 0, "out of memory");
        return stack;
    };
    const Stack untrusted = stack_of(std::span(path).first(path.size() - 1)),
                trusted = stack_of({&path.back(), 1});
    const std::unique_ptr<X509_STORE, decltype(&X509_STORE_free)> store(X509_STORE_new(), X509_STORE_free);
    KV_CHECK(store != nullptr, "out of memory");
    X509_STORE_set_check_issued(store.get(), is_issuer_in_path);
    const std::unique_ptr<X509_STORE_CTX, decltype(&X509_STORE_CTX_free)> again(X509_STORE_CTX_new(),
                                                                                X509_STORE_CTX_free);
    const int slot = SSL_get_ex_data_X509_STORE_CTX_idx();
    KV_CHECK(again && X509_STORE_CTX_init(again.get(), store.get(), path.front(), untrusted.get()) == 1 &&
                 X509_STORE_CTX_set_app_data(again.get(), &path) == 1 &&
                 X509_VERIFY_PARAM_set1(X509_STORE_CTX_get0_param(again.get()),
                                        X509_STORE_CTX_get0_param(check)) == 1 &&
                 X509_STORE_CTX_set_ex_data(again.get(), slot, X509_STORE_CTX_get_ex_data(check, slot)) == 1,
             "out of memory");
    X509_STORE_CTX_set0_trusted_stack(again.get(), trusted.get());
    X509_STORE_CTX_set_verify_cb(again.get(), X509_STORE_CTX_get_verify_cb(check));
    if (X509_verify_cert(again.get()) != 1) return false;
    X509_STORE_CTX_set0_verified_chain(check, X509_STORE_CTX_get1_chain(again.get()));
    X509_STORE_CTX_set_error(check, X509_V_OK);
    return true;
}

Verifier::Verifier(SSL_CTX* context, Policy policy) : policy_(std::move(policy)) {
    X509_STORE* store = SSL_CTX_get_cert_store(context);
    X509_STORE_set_flags(store, X509_V_FLAG_PARTIAL_CHAIN);  // A trusted CA need not be a root.
    // Name constraints would otherwise apply to a common name that looks like a host.
    X509_VERIFY_PARAM_set_hostflags(SSL_CTX_get0_param(context), X509_CHECK_FLAG_NEVER_CHECK_SUBJECT);
    SSL_CTX_set_verify(context, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, verify);
    SSL_CTX_set_cert_verify_callback(context, verify_any_path, this);
    STACK_OF(X509)* trusted = X509_STORE_get1_all_certs(store);
    while (X509* authority = sk_X509_shift(trusted)) {
        authorities_.emplace_back(authority, X509_free);
        // OpenSSL would otherwise parse the extensions in the first handshakes, on several threads at once.
        X509_check_purpose(authority, -1, 0);
        // Clients choose their certificate by this list.
        if (!policy_.verifies_servers) SSL_CTX_add_client_CA(context, authority);
    }
    sk_X509_free(trusted);
}

bool Verifier::trusts_any(const STACK_OF(X509) * chain) const {
    for (int i = 0; i < sk_X509_num(chain); ++i) {
        X509* certificate = sk_X509_value(chain, i);
        for (const Certificate& authority : authorities_)
            if (X509_cmp(certificate, authority.get()) == 0) return true;
    }
    return is_signed_by_trusted_ca(sk_X509_value(chain, 0));
}

// As in etcd, a list is trusted without a valid signature or date, and a CA needs no list. A listed serial
// number is revoked, unless another trusted CA has issued the list.
bool Verifier::revokes(const X509* certificate) const {
    return std::ranges::any_of(lists_.all(), [&](const RevocationLists::List& list) {
        if (X509_CRL_get0_by_serial(list.get(), nullptr, X509_get0_serialNumber(certificate)) != 1)
            return false;
        const X509_NAME* issuer = X509_CRL_get_issuer(list.get());
        return X509_NAME_cmp(issuer, X509_get_issuer_name(certificate)) == 0 ||
               std::ranges::none_of(authorities_, [&](const Certificate& authority) {
                   return has_subject(authority.get(), issuer);
               });
    });
}

bool Verifier::revokes_any(const STACK_OF(X509) * chain) const {
    for (int i = 0; i < sk_X509_num(chain); ++i)
        if (revokes(sk_X509_value(chain, i))) return true;
    return false;
}

// OpenSSL takes a certificate with its authority's subject, and without a key identifier, for self-signed.
bool Verifier::is_signed_by_trusted_ca(X509* certificate) const {
    return std::ranges::any_of(authorities_, [&](const Certificate& owned) {
        X509* authority = owned.get();
        return has_subject(authority, X509_get_issuer_name(certificate)) && X509_check_ca(authority) != 0 &&
               is_valid_now(authority) &&
               check_certificate(authority, policy_.verifies_servers) == X509_V_OK &&
               check_issuance(certificate, authority) == X509_V_OK && !revokes(authority) &&
               X509_get_ext_by_NID(authority, NID_name_constraints, -1) < 0 &&
               X509_verify(certificate, X509_get0_pubkey(authority)) == 1;
    });
}

bool Verifier::is_excused(int error, X509* certificate) const {
    return (error == X509_V_ERR_INVALID_PURPOSE && fits_purpose(certificate, policy_.verifies_servers)) ||
           (error == X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT && is_signed_by_trusted_ca(certificate));
}

int Verifier::check_chain(const STACK_OF(X509) * chain) const {
    for (int depth = 0; depth < sk_X509_num(chain); ++depth) {
        X509* certificate = sk_X509_value(chain, depth);
        if (const int error = check_certificate(certificate, policy_.verifies_servers)) return error;
        if (depth == 0) continue;
        if (const int error = check_issuance(sk_X509_value(chain, depth - 1), certificate)) return error;
        if (const int error = check_name_syntax(sk_X509_value(chain, 0), certificate)) return error;
    }
    return revokes_any(chain) ? X509_V_ERR_CERT_REVOKED : X509_V_OK;
}

int Verifier::check_names(const X509* certificate, const SSL* connection) const {
    if (const std::string host = expected_server_of(connection);
        policy_.verifies_servers && !names_host(certificate, host))
        return is_ip_address(host) ? X509_V_ERR_IP_ADDRESS_MISMATCH : X509_V_ERR_HOSTNAME_MISMATCH;
    const bool is_allowed = (policy_.allowed_names.empty() && policy_.allowed_hosts.empty()) ||
                            std::ranges::count(policy_.allowed_names, common_name_of(certificate)) > 0 ||
                            std::ranges::any_of(policy_.allowed_hosts, [&](const std::string& host) {
                                return names_host(certificate, host);
                            });
    return is_allowed ? X509_V_OK : X509_V_ERR_APPLICATION_VERIFICATION;
}

// As in etcd, a revoked certificate in the chain is final. A refusal keeps the error of the first path.
int Verifier::verify_any_path(X509_STORE_CTX* check, void* verifier) {
    if (X509_verify_cert(check) == 1) return 1;
    if (X509_STORE_CTX_get_error(check) == X509_V_ERR_CERT_REVOKED) return 0;
    std::vector<X509*> untrusted, trusted;
    const STACK_OF(X509)* sent = X509_STORE_CTX_get0_untrusted(check);
    for (int i = 0; i < sk_X509_num(sent); ++i)
        untrusted.push_back(sk_X509_value(sent, i));
    for (const Certificate& authority : static_cast<const Verifier*>(verifier)->authorities_)
        trusted.push_back(authority.get());
    const bool is_found = find_path(X509_STORE_CTX_get0_cert(check), untrusted, trusted,
                                    [&](const Path& path) { return verify_path(check, path); });
    ERR_clear_error();  // A signature that does not fit leaves an error, which SSL_get_error() would report.
    return is_found ? 1 : 0;
}

// OpenSSL calls this for each error that it finds, and then for each certificate, the other side's own last.
int Verifier::verify(int is_good, X509_STORE_CTX* check) {
    const auto* connection =
        static_cast<const SSL*>(X509_STORE_CTX_get_ex_data(check, SSL_get_ex_data_X509_STORE_CTX_idx()));
    const Verifier& verifier = *verifier_of(SSL_get_SSL_CTX(connection));
    if (is_good != 1 &&
        !verifier.is_excused(X509_STORE_CTX_get_error(check), X509_STORE_CTX_get_current_cert(check)))
        return 0;
    int error = X509_V_OK;
    if (X509_STORE_CTX_get_error_depth(check) == 0) {
        error = verifier.check_chain(X509_STORE_CTX_get0_chain(check));
        if (error == X509_V_OK) error = verifier.check_names(X509_STORE_CTX_get0_cert(check), connection);
    }
    X509_STORE_CTX_set_error(check, error);
    return error == X509_V_OK ? 1 : 0;
}

}  // namespace

bool install_verifier(SSL_CTX* context, Policy policy) {
    auto* verifier = new Verifier(context, std::move(policy));
    KV_CHECK(SSL_CTX_set_ex_data(context, verifier_slot(), verifier) == 1);
    return verifier->load_revocation_lists();
}

void expect_server(SSL* connection, const std::string& host) {
    const Verifier* verifier = verifier_of(SSL_get_SSL_CTX(connection));
    const bool is_replaced = verifier != nullptr && !verifier->policy().server_name.empty();
    auto* name = new std::string(is_replaced ? verifier->policy().server_name : host);
    KV_CHECK(SSL_set_ex_data(connection, server_host_slot(), name) == 1);
    if (!is_ip_address(*name)) SSL_set_tlsext_host_name(connection, name->c_str());
}

std::string refusal_in(const SSL* connection) {
    const Verifier* verifier = verifier_of(SSL_get_SSL_CTX(connection));
    const long error = SSL_get_verify_result(connection);
    if (verifier == nullptr || error == X509_V_OK) return "";
    std::string reason = X509_verify_cert_error_string(error);
    const std::string issue = "; issue the certificate again with ";
    switch (error) {
        case X509_V_ERR_HOSTNAME_MISMATCH:
            return reason + issue + "subjectAltName=DNS:" + expected_server_of(connection) +
                   ", since its common name does not count";
        case X509_V_ERR_IP_ADDRESS_MISMATCH:
            return reason + issue + "subjectAltName=IP:" + expected_server_of(connection);
        case X509_V_ERR_INVALID_PURPOSE:
            return reason + issue +
                   "extendedKeyUsage=" + (verifier->policy().verifies_servers ? "serverAuth" : "clientAuth") +
                   ", which its CAs must allow too";
        case X509_V_ERR_INVALID_CA:
            return reason +
                   "; issue the CA's certificate again with basicConstraints=critical,CA:TRUE and "
                   "keyUsage=keyCertSign";
        case X509_V_ERR_CA_MD_TOO_WEAK:
            return "unsupported signature algorithm" + issue + "SHA-256, SHA-384 or SHA-512";
        case X509_V_ERR_UNABLE_TO_DECODE_ISSUER_PUBLIC_KEY:
            return "unsupported key type in the chain" + issue +
                   "a key of RSA, P-256, P-384, P-521 or Ed25519";
        case X509_V_ERR_UNHANDLED_CRITICAL_EXTENSION:
            return reason + issue + "that extension not marked as critical";
        case X509_V_ERR_UNSUPPORTED_NAME_SYNTAX:
            return reason + issue + "DNS names that have no empty label";
        case X509_V_ERR_SUBJECT_ISSUER_MISMATCH:
            return reason + issue + "the very certificate of the trusted CA";
        case X509_V_ERR_APPLICATION_VERIFICATION:
            return "the certificate has none of the allowed names (*-cert-allowed-cn, -hostname)";
        default:
            return reason;
    }
}

// A handshake in progress would be judged by the former lists.
bool is_revoked(const SSL* connection, const SSL_CTX* context) {
    const Verifier* verifier = verifier_of(context);
    if (verifier == nullptr) return false;
    const auto* chain = SSL_get0_verified_chain(connection);
    return SSL_is_init_finished(connection) == 0 || verifier->revokes_any(chain) ||
           !verifier->trusts_any(chain);
}

}  // namespace kvbus::certificates
