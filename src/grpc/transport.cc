#include "grpc/transport.h"

#include <array>

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <poll.h>

#include "base/check.h"
#include "base/clock.h"
#include "certificates/verifier.h"
#include "net/dial.h"

namespace kvbus::grpc {
namespace {

constexpr std::array<unsigned char, 3> http2_protocol{2, 'h', '2'};

// Returns "" if OpenSSL has no error.
std::string take_tls_reason() {
    const unsigned long error = ERR_get_error();
    ERR_clear_error();
    if (ERR_SYSTEM_ERROR(error)) return std::generic_category().message(ERR_GET_REASON(error));
    const char* reason = ERR_reason_error_string(error);
    return reason != nullptr ? reason : "";
}

Error bad_file(std::string_view flag, const std::string& path) {
    return {Code::invalid_argument, std::string(flag) + ": cannot use " + path + " (" + take_tls_reason() +
                                        "); name a readable PEM file"};
}

// As for etcdctl, the name of a socket is its host, as in unixs://localhost:2379.
std::string server_host_of(const EtcdUrl& url) {
    if (url.socket_path.empty()) return url.address.host;
    const std::string name = url.socket_path.substr(url.socket_path.rfind('/') + 1);
    return name.substr(0, name.rfind(':'));
}

}  // namespace

Result<TlsContext> make_tls_context(const TlsFiles& files) {
    OPENSSL_init_ssl(OPENSSL_INIT_NO_ATEXIT, nullptr);  // A handshake on another thread may outlast main().
    TlsContext context(SSL_CTX_new(TLS_client_method()), SSL_CTX_free);
    SSL_CTX* const tls = context.get();
    KV_CHECK(tls != nullptr, "out of memory");
    SSL_CTX_set_mode(tls, SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
    SSL_CTX_set_options(tls, SSL_OP_IGNORE_UNEXPECTED_EOF);
    if (files.ca.empty()) SSL_CTX_set_default_verify_paths(tls);
    if (!files.ca.empty() && SSL_CTX_load_verify_file(tls, files.ca.c_str()) != 1)
        return bad_file("--cacert", files.ca);
    if (!files.skips_verification)
        KV_CHECK(certificates::install_verifier(
            tls, {.verifies_servers = true, .server_name = files.server_name}));
    if (files.certificate.empty()) return context;
    if (SSL_CTX_use_certificate_chain_file(tls, files.certificate.c_str()) != 1)
        return bad_file("--cert", files.certificate);
    if (SSL_CTX_use_PrivateKey_file(tls, files.key.c_str(), SSL_FILETYPE_PEM) != 1)
        return bad_file("--key", files.key);
    return context;
}

void Transport::FreeChain::operator()(bio_st* chain) const {
    BIO_free_all(chain);
}

Transport::Transport(Descriptor socket)
    : socket_(std::move(socket)), chain_(BIO_new_socket(socket_.fd(), BIO_NOCLOSE)) {}

Result<Transport> Transport::open(const EtcdUrl& url, const TlsContext& tls, Instant deadline,
                                  Protocol protocol) {
    std::string path = url.socket_path;
    if (path.starts_with('@')) path[0] = '\0';  // Go's form of an abstract name
    Result<Dialed> dialed = path.empty() ? dial(url.address, deadline) : dial_unix(path);
    if (!dialed) return dialed.error();
    if (!dialed->socket) return Error{Code::connection, dialed->failure};
    const int on = 1;
    setsockopt(dialed->socket.fd(), IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    Transport transport(std::move(dialed->socket));
    const Result<void> ready =
        url.has_tls ? transport.handshake(server_host_of(url), tls, deadline, protocol) : Result<void>{};
    if (!ready) return ready.error();
    return transport;
}

Result<void> Transport::handshake(const std::string& host, const TlsContext& tls, Instant deadline,
                                  Protocol protocol) {
    chain_.reset(BIO_push(BIO_new_ssl(tls.get(), 1), chain_.release()));
    SSL* ssl = nullptr;
    BIO_get_ssl(chain_.get(), &ssl);
    if (protocol == Protocol::http2) SSL_set_alpn_protos(ssl, http2_protocol.data(), http2_protocol.size());
    certificates::expect_server(ssl, host);
    for (ERR_clear_error(); monotonic_now() < deadline;) {
        const Result<std::size_t> done = outcome_of(BIO_do_handshake(chain_.get()));
        if (const std::string refusal = certificates::refusal_in(ssl); !refusal.empty())
            return Error{Code::unauthenticated, "its certificate is not trusted (" + refusal +
                                                    "); check --cacert and the host in the URL"};
        if (!done && done.error().code == Code::connection)
            return Error{Code::connection, "the TLS handshake has failed: " + done.error().message +
                                               "; if it serves without TLS, use http://"};
        if (!done) return done.error();
        if (*done > 0) return {};
        if (Result<void> waited = wait(BIO_should_write(chain_.get()) != 0, deadline); !waited) return waited;
    }
    return Error{Code::connection, "the TLS handshake timed out"};
}

Result<std::size_t> Transport::read(std::span<char> buffer) {
    return outcome_of(BIO_read(chain_.get(), buffer.data(), static_cast<int>(buffer.size())));
}

Result<std::size_t> Transport::write(std::string_view bytes) {
    return outcome_of(BIO_write(chain_.get(), bytes.data(), static_cast<int>(bytes.size())));
}

Result<std::size_t> Transport::outcome_of(long count) const {
    if (count > 0) return static_cast<std::size_t>(count);
    if (BIO_should_retry(chain_.get()) != 0) return std::size_t{0};
    const std::string reason = take_tls_reason();
    if (reason.find("certificate") != reason.npos || reason.find("unknown ca") != reason.npos)
        return Error{Code::unauthenticated,
                     "it refuses this client (" + reason + "); check --cert and --key"};
    return Error{Code::connection, "the connection was closed" + (reason.empty() ? "" : " (" + reason + ")")};
}

Result<void> Transport::wait(bool to_write, Instant deadline) const {
    const Result<bool> polled =
        poll_socket(socket_, static_cast<short>(to_write ? POLLIN | POLLOUT : POLLIN), deadline);
    return polled ? Result<void>{} : polled.error();
}

IdleState Transport::state() const {
    pollfd ended{socket_.fd(), POLLRDHUP, 0};
    if (poll(&ended, 1, 0) <= 0) return IdleState::open;
    return ended.revents == POLLRDHUP ? IdleState::closed_by_server : IdleState::broken;
}

void Transport::close() {
    shutdown(socket_.fd(), SHUT_RDWR);
}

}  // namespace kvbus::grpc
