// TLS for etcd's clients, and for the peers of kvbus-etcd, by OpenSSL. Threads may share a context; a stream
// belongs to one.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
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
    std::string cert_file;  // empty: a certificate is made and signed at each start
    std::string key_file;
    std::string trusted_ca_file;  // as with etcd, each client then needs a certificate
    std::string client_crl_file;
    bool names_users = false;                // by the common name of a client's certificate
    std::vector<std::string> cipher_suites;  // for TLS 1.2, by their names of IANA; none: OpenSSL's
    bool allows_tls_1_2 = true;
    bool allows_tls_1_3 = true;
    // Unless both are empty, the other side's certificate needs one of these common names or hosts.
    std::vector<std::string> allowed_names;
    std::vector<std::string> allowed_hosts;
    // For connecting. A server is checked against trusted_ca_file, or else the system's CAs; but not at all
    // by a side that signs its own certificate.
    bool is_outgoing = false;
    [[nodiscard]] std::vector<std::string> files() const {
        return {cert_file, key_file, trusted_ca_file, client_crl_file};
    }
};

using TlsContext = std::shared_ptr<ssl_ctx_st>;

// Reads the files. Errors: invalid_argument, with the setting and the file.
[[nodiscard]] Result<TlsContext> make_tls_context(const TlsOptions& options,
                                                  const TlsContext& certificate_of = {});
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

    [[nodiscard]] Transfer read(std::span<char> room);
    [[nodiscard]] Transfer write(std::string_view bytes);  // what was not taken must be offered again

    [[nodiscard]] std::string common_name() const;  // of the client's verified certificate; else empty
    // Of the same certificate: its subject alternative names, which are DNS names and IP addresses.
    [[nodiscard]] std::vector<std::string> hosts() const;
    [[nodiscard]] bool is_valid_for(const std::string& host) const;
    [[nodiscard]] bool is_revoked_by(const TlsContext& context) const;
    [[nodiscard]] const std::string& handshake_failure() const { return handshake_failure_; }

  private:
    [[nodiscard]] Transfer transfer_of(int succeeded, std::size_t bytes);

    ssl_st* ssl_;
    bool has_shaken_hands_ =
        false;  // once something was read: with TLS 1.3 a client learns of its refusal only then
    bool is_broken_ = false;
    std::string handshake_failure_;
};

}  // namespace kvbus::etcd
