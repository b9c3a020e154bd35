// A TCP or Unix connection to etcd, with or without TLS, that never blocks once it is open. One thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include <kvbus/error.h>

#include "base/descriptor.h"
#include "base/time.h"
#include "wire/addresses/etcd_url.h"

struct bio_st;
struct ssl_ctx_st;

namespace kvbus::grpc {

// This limits a connection with its TLS handshake, or one small call. Either takes up to four round trips.
constexpr Duration answer_timeout = std::chrono::seconds{10};

struct TlsFiles {
    std::string ca;  // If it is empty, the system's CAs apply.
    std::string certificate;
    std::string key;
    bool skips_verification = false;  // Any server certificate is accepted.
    std::string server_name{};        // If it is set, certificates must name it in place of the URL's host.

    friend bool operator==(const TlsFiles&, const TlsFiles&) = default;
};
using TlsContext = std::shared_ptr<ssl_ctx_st>;
[[nodiscard]] Result<TlsContext> make_tls_context(const TlsFiles& files);  // Errors: invalid_argument

enum class Protocol : std::uint8_t { http1, http2 };  // TLS announces it to the server.

enum class IdleState : std::uint8_t {
    open,
    closed_by_server,  // The server has sent TCP's FIN or HTTP/2's GOAWAY.
    broken,            // The connection was reset, possibly by a firewall.
};

// Errors: connection; unauthenticated, when either side refuses the other's certificate.
class Transport {
  public:
    [[nodiscard]] static Result<Transport> open(const EtcdUrl& url, const TlsContext& tls, Instant deadline,
                                                Protocol protocol = Protocol::http2);

    // Both return the number of bytes; 0 when the socket is not ready.
    [[nodiscard]] Result<std::size_t> read(std::span<char> buffer);
    [[nodiscard]] Result<std::size_t> write(std::string_view bytes);
    // Waits for the socket or the deadline, but may return early. Errors: closed (process/interruption.h).
    [[nodiscard]] Result<void> wait(bool to_write, Instant deadline) const;
    [[nodiscard]] IdleState state() const;
    [[nodiscard]] int fd() const { return socket_.fd(); }
    void close();

  private:
    struct FreeChain {
        void operator()(bio_st* chain) const;
    };
    explicit Transport(Descriptor socket);
    [[nodiscard]] Result<void> handshake(const std::string& host, const TlsContext& tls, Instant deadline,
                                         Protocol protocol);
    [[nodiscard]] Result<std::size_t> outcome_of(long count) const;

    Descriptor socket_;
    std::unique_ptr<bio_st, FreeChain> chain_;
};

}  // namespace kvbus::grpc
