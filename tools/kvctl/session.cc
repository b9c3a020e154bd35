#include "kvctl/session.h"

#include <utility>

#include <kvbus/password.h>

#include "client/extensions.h"
#include "kvctl/auth/credentials.h"
#include "kvctl/command.h"

namespace kvbus::kvctl {

ClientOptions client_options(const Globals& globals, std::vector<std::string> endpoints) {
    ClientOptions options;
    options.endpoints = std::move(endpoints);
    options.timeout = std::chrono::duration_cast<std::chrono::milliseconds>(globals.timeout);
    options.connect_timeout = std::chrono::duration_cast<std::chrono::milliseconds>(globals.dial_timeout);
    options.stay_on_endpoints = true;
    options.keys = globals.keys;
    options.token = globals.token;
    return options;
}

Client& Session::client(const Globals& globals) {
    Target target{globals.endpoints, globals.dial_timeout, globals.timeout, globals.keys, globals.token};
    if (!client_ || target != target_) {
        client_ = std::make_unique<Client>(client_options(globals, globals.endpoints));
        target_ = std::move(target);
    }
    if (outlives_endpoints_ || in_repl_) client::fall_back_on_members(*client_);
    return *client_;
}

Result<std::string> Session::log_in(const Globals& globals, std::optional<std::string> password) {
    if (!password && globals.user == user_) return token_;
    if (!password) {
        auto typed = read_password(globals, "Password of " + globals.user + ": ", true);
        if (!typed) return typed;
        password = std::move(*typed);
    }
    auto token = kvbus::log_in(client(globals), globals.user, *password);
    if (!token) return token;
    user_ = globals.user;
    return token_ = *token;
}

}  // namespace kvbus::kvctl
