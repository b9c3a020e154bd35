// Verifies the other side's certificate in every TLS connection of kvbus: at the client port, in both
// directions between peers, and in kvctl and kvbus-migrate. OpenSSL builds the chain, and the rules are those
// of Go, on which the users of etcd rely. Threads may share a context.
//
// Invariant: no certificate is accepted that etcd refuses in the same place.
#pragma once

#include <string>
#include <vector>

struct ssl_ctx_st;
struct ssl_st;

namespace kvbus::certificates {

struct Policy {
    bool verifies_servers = false;  // Otherwise the other side is a client.
    std::string crl_file{};         // Optional; see revocation_lists.h.
    // Unless both are empty, the certificate needs one of these common names or hosts.
    std::vector<std::string> allowed_names{};
    std::vector<std::string> allowed_hosts{};
    std::string server_name{};  // If it is set, it replaces the host of expect_server().
};

// Makes the context require the other side's certificate. The context must have loaded its CAs. Returns false
// if the CRL file is unusable.
[[nodiscard]] bool install_verifier(ssl_ctx_st* context, Policy policy);

// Call it before a client's handshake. The server's certificate must name `host`, if the context verifies it.
void expect_server(ssl_st* connection, const std::string& host);

// Says why the handshake has refused the other side's certificate, and how to fix that. Returns "" otherwise.
[[nodiscard]] std::string refusal_in(const ssl_st* connection);

// Whether a connection must end now that `context` has replaced the one that accepted it.
[[nodiscard]] bool is_revoked(const ssl_st* connection, const ssl_ctx_st* context);

}  // namespace kvbus::certificates
