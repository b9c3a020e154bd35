#include "etcd/http/tls.h"

#include <system_error>

#include <openssl/err.h>
#include <openssl/ssl.h>

#include "base/check.h"
#include "certificates/names.h"
#include "certificates/verifier.h"

namespace kvbus::etcd {
namespace {

// The first of OpenSSL's reasons is the cause of the others.
std::string openssl_reason() {
    const unsigned long code = ERR_get_error();
    ERR_clear_error();
    if (ERR_SYSTEM_ERROR(code)) return std::generic_category().message(ERR_GET_REASON(code));
    const char* reason = ERR_reason_error_string(code);
    return reason == nullptr ? "" : reason;
}

Error unusable(std::string_view setting, const std::string& value, std::string_view wanted) {
    return {Code::invalid_argument, std::string(setting) + " " + value + ": " + openssl_reason() +
                                        "; it must be " + std::string(wanted)};
}

// Go's gRPC refuses a server that names no protocol.
int choose_protocol(SSL*, const unsigned char** chosen, unsigned char* size, const unsigned char* offered,
                    unsigned offered_size, void*) {
    static constexpr unsigned char ours[] = "\x02h2\x08http/1.1";
    const bool is_shared = offered_size > 0 && SSL_select_next_proto(const_cast<unsigned char**>(chosen),
                                                                     size, ours, sizeof ours - 1, offered,
                                                                     offered_size) == OPENSSL_NPN_NEGOTIATED;
    return is_shared ? SSL_TLSEXT_ERR_OK : SSL_TLSEXT_ERR_NOACK;
}

Result<void> use_self_signed(SSL_CTX* context) {
    constexpr long day = 24L * 3600;
    const std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)> key(EVP_EC_gen("P-256"), EVP_PKEY_free);
    const std::unique_ptr<X509, decltype(&X509_free)> owned(X509_new(), X509_free);
    X509* certificate = owned.get();
    KV_CHECK(key && owned);
    X509_set_version(certificate, X509_VERSION_3);
    ASN1_INTEGER_set(X509_get_serialNumber(certificate), 1);
    X509_gmtime_adj(X509_getm_notBefore(certificate), -day);
    X509_gmtime_adj(X509_getm_notAfter(certificate), 3650 * day);
    X509_NAME* name = X509_get_subject_name(certificate);
    X509_NAME_add_entry_by_txt(name, "O", MBSTRING_ASC, reinterpret_cast<const unsigned char*>("kvbus"), -1,
                               -1, 0);
    X509_set_issuer_name(certificate, name);
    X509_set_pubkey(certificate, key.get());
    if (X509_sign(certificate, key.get(), EVP_sha256()) > 0 &&
        SSL_CTX_use_certificate(context, certificate) == 1 && SSL_CTX_use_PrivateKey(context, key.get()) == 1)
        return {};
    return Error{Code::invalid_argument,
                 "auto-tls: " + openssl_reason() + "; name a cert-file and a key-file"};
}

Result<void> use_certificate(SSL_CTX* context, const TlsOptions& options) {
    if (options.cert_file.empty()) return use_self_signed(context);
    // Without this callback, OpenSSL would prompt for a password at the terminal.
    SSL_CTX_set_default_passwd_cb(context, [](char*, int, int, void*) { return 0; });
    if (SSL_CTX_use_certificate_chain_file(context, options.cert_file.c_str()) != 1)
        return unusable("cert-file", options.cert_file, "a certificate in PEM");
    if (SSL_CTX_use_PrivateKey_file(context, options.key_file.c_str(), SSL_FILETYPE_PEM) != 1 ||
        SSL_CTX_check_private_key(context) != 1)
        return unusable("key-file", options.key_file, "the key of cert-file, in PEM and without a password");
    return {};
}

Result<void> copy_certificate(SSL_CTX* context, SSL_CTX* from) {
    STACK_OF(X509)* chain = nullptr;
    SSL_CTX_get0_chain_certs(from, &chain);
    if (SSL_CTX_use_cert_and_key(context, SSL_CTX_get0_certificate(from), SSL_CTX_get0_privatekey(from),
                                 chain, 1) == 1)
        return {};
    return Error{Code::invalid_argument, "cert-file: " + openssl_reason()};
}

Result<void> use_authorities(SSL_CTX* context, const TlsOptions& options) {
    if (options.trusted_ca_file.empty()) {
        if (!options.is_outgoing || options.cert_file.empty()) return {};
        SSL_CTX_set_default_verify_paths(context);
    } else if (SSL_CTX_load_verify_file(context, options.trusted_ca_file.c_str()) != 1) {
        return unusable("trusted-ca-file", options.trusted_ca_file, "certificates in PEM");
    }
    if (certificates::install_verifier(context, {.verifies_servers = options.is_outgoing,
                                                 .crl_file = options.client_crl_file,
                                                 .allowed_names = options.allowed_names,
                                                 .allowed_hosts = options.allowed_hosts}))
        return {};
    ERR_clear_error();
    return Error{
        Code::invalid_argument,
        "client-crl-file " + options.client_crl_file +
            ": is unreadable, empty or incomplete; it must be a revocation list in PEM or DER, or several"};
}

Result<void> choose_ciphers(SSL_CTX* context, const std::vector<std::string>& suites) {
    std::string list;
    for (const std::string& suite : suites) {
        // Go leaves the hash out of these names.
        const std::string full = suite + (suite.ends_with("POLY1305") ? "_SHA256" : "");
        const std::string_view name = OPENSSL_cipher_name(full.c_str());
        // Go still has these weak ciphers. The suites of TLS 1.3, which lack the word WITH, are always on.
        const auto has = [&](const char* word) { return suite.find(word) != suite.npos; };
        if (name == "(NONE)" ? has("_WITH_3DES_") || has("_WITH_RC4_") : !has("_WITH_")) continue;
        if (name == "(NONE)")
            return Error{Code::invalid_argument, "cipher-suites: there is no \"" + suite +
                                                     "\"; 'openssl ciphers -stdname' lists them"};
        list.append(name).append(":");
    }
    if (list.empty() && !suites.empty()) SSL_CTX_set_min_proto_version(context, TLS1_3_VERSION);
    if (list.empty() || SSL_CTX_set_cipher_list(context, list.c_str()) == 1) return {};
    return unusable("cipher-suites", suites.front(), "suites of TLS 1.2");
}

}  // namespace

Result<TlsContext> make_tls_context(const TlsOptions& options, const TlsContext& certificate_of) {
    ERR_clear_error();
    const TlsContext owned(SSL_CTX_new(options.is_outgoing ? TLS_client_method() : TLS_server_method()),
                           SSL_CTX_free);
    SSL_CTX* context = owned.get();
    KV_CHECK(context != nullptr);
    SSL_CTX_set_min_proto_version(context, options.allows_tls_1_2 ? TLS1_2_VERSION : TLS1_3_VERSION);
    if (!options.allows_tls_1_3) SSL_CTX_set_max_proto_version(context, TLS1_2_VERSION);
    // A resumed session would bypass a revocation.
    SSL_CTX_set_options(context, SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_TICKET | SSL_OP_IGNORE_UNEXPECTED_EOF);
    SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
    SSL_CTX_set_num_tickets(context, 0);
    SSL_CTX_set_mode(context, SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER |
                                  SSL_MODE_RELEASE_BUFFERS);
    SSL_CTX_set_read_ahead(context, 1);
    SSL_CTX_set_alpn_select_cb(context, choose_protocol, nullptr);
    Result<void> done =
        certificate_of ? copy_certificate(context, certificate_of.get()) : use_certificate(context, options);
    if (done) done = use_authorities(context, options);
    if (done) done = choose_ciphers(context, options.cipher_suites);
    if (!done) return done.error();
    return owned;
}

TlsReload reload_tls_context(const TlsOptions& options, const TlsContext& former) {
    const Result<TlsContext> whole = make_tls_context(options);
    if (whole) return {*whole};
    const Result<TlsContext> partial = former ? make_tls_context(options, former) : whole;
    return {partial ? *partial : nullptr, whole.error()};
}

Result<void> check_dates(const TlsContext& context, const TlsOptions& options) {
    const X509* own = SSL_CTX_get0_certificate(context.get());
    const int position = X509_cmp_timeframe(nullptr, X509_get0_notBefore(own), X509_get0_notAfter(own));
    if (position == 0) return {};
    return Error{
        Code::invalid_argument,
        "cert-file " + options.cert_file +
            (position > 0 ? " has expired; renew it" : " is not valid yet; check this machine's clock")};
}

TlsStream::TlsStream(const TlsContext& context, int fd) : ssl_(SSL_new(context.get())) {
    KV_CHECK(ssl_ != nullptr && SSL_set_fd(ssl_, fd) == 1);
    SSL_set_accept_state(ssl_);
}

TlsStream::TlsStream(const TlsContext& outgoing, int fd, const std::string& server_host)
    : ssl_(SSL_new(outgoing.get())) {
    KV_CHECK(ssl_ != nullptr && SSL_set_fd(ssl_, fd) == 1);
    certificates::expect_server(ssl_, server_host);
    SSL_set_connect_state(ssl_);
}

TlsStream::~TlsStream() {
    if (is_handshake_done_ && !is_broken_) SSL_shutdown(ssl_);
    SSL_free(ssl_);
}

Transfer TlsStream::read(std::span<char> buffer) {
    std::size_t bytes = 0;
    ERR_clear_error();
    const int succeeded = SSL_read_ex(ssl_, buffer.data(), buffer.size(), &bytes);
    is_handshake_done_ = is_handshake_done_ || succeeded == 1;
    Transfer read = transfer_of(succeeded, bytes);
    // OpenSSL may hold bytes that the socket no longer signals, and a full record is rarely the last one.
    read.may_have_more = bytes > 0 && (bytes == SSL3_RT_MAX_PLAIN_LENGTH || SSL_has_pending(ssl_) == 1);
    return read;
}

Transfer TlsStream::write(std::string_view bytes) {
    std::size_t written = 0;
    ERR_clear_error();
    const int succeeded = SSL_write_ex(ssl_, bytes.data(), bytes.size(), &written);
    return transfer_of(succeeded, written);
}

void TlsStream::keep_buffers() {
    SSL_clear_mode(ssl_, SSL_MODE_RELEASE_BUFFERS);
}

Transfer TlsStream::transfer_of(int succeeded, std::size_t bytes) {
    if (succeeded == 1) return {bytes};
    const int error = SSL_get_error(ssl_, succeeded);
    if (error == SSL_ERROR_WANT_READ) return {0, Transfer::End::needs_readable};
    if (error == SSL_ERROR_WANT_WRITE) return {0, Transfer::End::needs_writable};
    is_broken_ = true;
    if (error == SSL_ERROR_SSL && !is_handshake_done_) {
        handshake_failure_ = certificates::refusal_in(ssl_);
        if (handshake_failure_.empty()) handshake_failure_ = openssl_reason();
    }
    return {0, Transfer::End::closed};
}

bool TlsStream::is_revoked_by(const TlsContext& context) const {
    return certificates::is_revoked(ssl_, context.get());
}

std::string TlsStream::common_name() const {
    const X509* certificate = SSL_get0_peer_certificate(ssl_);
    return certificate == nullptr ? "" : certificates::common_name_of(certificate);
}

std::vector<std::string> TlsStream::hosts() const {
    const X509* certificate = SSL_get0_peer_certificate(ssl_);
    return certificate == nullptr ? std::vector<std::string>{} : certificates::hosts_of(certificate);
}

bool TlsStream::is_valid_for(const std::string& host) const {
    X509* certificate = SSL_get0_peer_certificate(ssl_);
    return certificate != nullptr && certificates::names_host(certificate, host);
}

}  // namespace kvbus::etcd
