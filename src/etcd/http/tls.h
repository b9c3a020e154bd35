// TLS for etcd's clients and the peers of kvbus-etcd. Threads may share a context, but not a stream.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <kvbus/error.h>

#include "net/transfer.h"

struct ssl_ctx_st;
struct ssl_st;

namespace kvbus::etcd {

struct TlsOptions {
    std::string cert_file;  // If it is empty, each start creates a self-signed certificate.
    std::string key_file;
    std::string trusted_ca_file;  // As in etcd, setting it requires a certificate from each client.
    std::string client_crl_file;
    bool names_users = false;                // The common name of a client's certificate is its user.
    std::vector<std::string> cipher_suites;  // These are IANA names for TLS 1.2. The default is OpenSSL's.
    bool allows_tls_1_2 = true;
    bool allows_tls_1_3 = true;
    // Unless both are empty, the other side's certificate needs one of these common names or hosts.
    std::vector<std::string> allowed_names;
    std::vector<std::string> allowed_hosts;
    // An outgoing connection verifies the server against trusted_ca_file, or else against the system's CAs.
    // With a self-signed certificate of its own, it does not verify the server.
    bool is_outgoing = false;
    [[nodiscard]] std::vector<std::string> files() const {
        return {cert_file, key_file, trusted_ca_file, client_crl_file};
    }
};

using TlsContext = std::shared_ptr<ssl_ctx_st>;

// Reads the files, but takes the own certificate from `certificate_of` if that is given.
// Errors: invalid_argument, with the setting and the file.
[[nodiscard]] Result<TlsContext> make_tls_context(const TlsOptions& options,
                                                  const TlsContext& certificate_of = {});

struct TlsReload {
    TlsContext context;  // It is null if nothing could be loaded.
    std::optional<Error> error{};
};
// After a broken renewal, the new context keeps the certificate of `former`, so that revocations still apply.
[[nodiscard]] TlsReload reload_tls_context(const TlsOptions& options, const TlsContext& former);
// Whether clients would accept the dates of the server's certificate. Errors: invalid_argument.
[[nodiscard]] Result<void> check_dates(const TlsContext& context, const TlsOptions& options);

// The handshake is part of the first reads.
class TlsStream {
  public:
    TlsStream(const TlsContext& context, int fd);
    TlsStream(const TlsContext& outgoing, int fd, const std::string& server_host);
    ~TlsStream();
    TlsStream(const TlsStream&) = delete;
    TlsStream& operator=(const TlsStream&) = delete;

    [[nodiscard]] Transfer read(std::span<char> buffer);
    [[nodiscard]] Transfer write(std::string_view bytes);  // The caller must retry the unwritten bytes.

    // Size of OpenSSL's two buffers, which it otherwise allocates anew for each record.
    static constexpr std::size_t buffer_bytes = 34 << 10;
    void keep_buffers();  // for as long as the stream lasts

    // These return the names in the other side's verified certificate, or nothing without one.
    [[nodiscard]] std::string common_name() const;
    [[nodiscard]] std::vector<std::string> hosts() const;
    [[nodiscard]] bool is_valid_for(const std::string& host) const;
    [[nodiscard]] bool is_revoked_by(const TlsContext& context) const;
    [[nodiscard]] const std::string& handshake_failure() const { return handshake_failure_; }

  private:
    [[nodiscard]] Transfer transfer_of(int succeeded, std::size_t bytes);

    ssl_st* ssl_;
    // The first successful read sets this, because a TLS 1.3 client learns only then that it was refused.
    bool is_handshake_done_ = false;
    bool is_broken_ = false;
    std::string handshake_failure_;
};

}  // namespace kvbus::etcd
