// Reaches members at their client URLs of etcd's API, where a gRPC stream carries the native protocol. Any
// thread.
#pragma once

#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "client/links/hosting.h"
#include "grpc/connection.h"

namespace kvbus::kvctl {

class EtcdPort {
  public:
    explicit EtcdPort(grpc::TlsFiles files) : files_(std::move(files)) {}

    [[nodiscard]] const grpc::TlsFiles& files() const { return files_; }
    // The first connection with TLS reads the files, which may be pipes. Errors: invalid_argument, and those
    // of grpc::Transport.
    [[nodiscard]] Result<grpc::Connection> connect(const std::string& url, Duration timeout);
    // While authentication is off, it returns a stand-in, which is renewed like any token that is refused.
    [[nodiscard]] Result<std::string> log_in(const std::vector<std::string>& urls, const std::string& user,
                                             const std::string& password, Duration timeout);

    // `first` is a token of log_in(), which stands for its successors too. A login is renewed until its
    // password is refused.
    [[nodiscard]] std::string current_token(const std::string& first);
    [[nodiscard]] Result<void> renew_token(const std::string& first, const std::string& url,
                                           Duration timeout);

    // Lets child processes renew the token too, and keeps the password out of their environment. Returns a
    // path for adopt_login(), which this user can read while this process runs; or "" if there is no such
    // login.
    [[nodiscard]] std::string share_login(const std::string& first);
    void adopt_login(const std::string& first, const std::string& path);

  private:
    struct Login {
        std::string request;
        std::string token;
        Descriptor shared{};  // a file in memory with the first token and the request
    };

    const grpc::TlsFiles files_;
    std::once_flag is_read_;
    std::optional<Result<grpc::TlsContext>> tls_;
    std::mutex mutex_;
    std::map<std::string, Login> logins_;  // by their first token
};

// Each pipe has a thread, which ends when the pipe is closed.
[[nodiscard]] client::PipeDialer dialer_of(std::shared_ptr<EtcdPort> port, std::string token,
                                           Duration timeout);

// Whether HOST:PORT accepts a connection, or is silent.
[[nodiscard]] bool may_listen(const std::string& address, Duration timeout);
// Probes the protocol at HOST:PORT. Returns "tcp://", "http://" or "https://", or nothing without an answer.
[[nodiscard]] std::optional<std::string> scheme_at(const std::string& address, Duration timeout);

}  // namespace kvbus::kvctl
