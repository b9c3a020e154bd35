#include "kvctl/session.h"

#include <thread>
#include <utility>

#include <kvbus/password.h>

#include "base/clock.h"
#include "client/extensions.h"
#include "kvctl/auth/credentials.h"
#include "kvctl/command.h"
#include "kvctl/etcd_port/etcd_port.h"

namespace kvbus::kvctl {

ClientOptions client_options(const Globals& globals, std::vector<std::string> endpoints) {
    ClientOptions options;
    options.endpoints = std::move(endpoints);
    options.timeout = std::chrono::duration_cast<std::chrono::milliseconds>(globals.timeout);
    options.connect_timeout = std::chrono::duration_cast<std::chrono::milliseconds>(globals.dial_timeout);
    options.stay_on_endpoints = true;
    options.keys = globals.keys;
    if (!globals.is_at_etcd_port()) options.token = globals.token;
    return options;
}

std::unique_ptr<Client> make_client(const Globals& globals, const ClientOptions& options) {
    if (!globals.etcd_port) return std::make_unique<Client>(options);
    return client::make_hosted(options,
                               {.dial_etcd_url = dialer_of(globals.etcd_port, globals.token,
                                                           std::max(globals.dial_timeout, globals.timeout))});
}

Client& Session::client(const Globals& globals) {
    Target target{globals.endpoints, globals.dial_timeout, globals.timeout,
                  globals.keys,      globals.token,        globals.etcd_port};
    if (!client_ || target != target_) {
        client_ = make_client(globals, client_options(globals, globals.endpoints));
        target_ = std::move(target);
        warn_of_etcdctl_endpoints(globals, *client_);
    }
    // The caller at a socket is root only there.
    if ((outlives_endpoints_ || in_repl_) && !globals.is_at_socket()) client::fall_back_on_members(*client_);
    return *client_;
}

Result<std::string> Session::log_in(const Globals& globals, std::optional<std::string> password,
                                    const std::string& context) {
    const std::pair login{context, globals.user};
    if (!password && tokens_.contains(login)) return tokens_[login];
    if (!password) {
        auto typed = read_password(globals, "Password of " + globals.user + ": ", true);
        if (!typed) return typed;
        password = std::move(*typed);
    }
    const Instant until = monotonic_now() + std::min(globals.dial_timeout, globals.timeout);
    for (;; std::this_thread::sleep_for(std::chrono::milliseconds{100})) {
        auto token = globals.is_at_etcd_port() ? globals.etcd_port->log_in(globals.endpoints, globals.user,
                                                                           *password, globals.timeout)
                                               : kvbus::log_in(client(globals), globals.user, *password);
        if (token) return tokens_[login] = *token;
        if (token.error().code != Code::connection || monotonic_now() >= until) return token;
    }
}

}  // namespace kvbus::kvctl
