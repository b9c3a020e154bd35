// What every command of kvctl gets and gives. A command does its work and returns its output as text; main
// writes it.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include <kvbus/client.h>

#include "base/time.h"
#include "kvctl/contexts/selection.h"
#include "kvctl/printer.h"
#include "kvctl/session.h"
#include "wire/node_status.h"

namespace CLI {
class App;
}

namespace kvbus::kvctl {

// The flags that all commands share, checked.
struct Globals : Selection {
    Duration dial_timeout{};
    Duration timeout{};
    PrintOptions print;
    std::vector<std::string> run = {};  // the command that watch or lock shall run
    Session* session = nullptr;
    bool dial_chosen = false;     // dial_timeout is the user's
    bool ends_literally = false;  // the last argument stands right behind --

    Context given{};  // by flags on the command line itself
};

// How a command ended. Errors go to stderr, each as one line "Error: …".
struct Finish {
    int status = 0;
    std::string out;
    std::vector<std::string> errors;
};

[[nodiscard]] Finish fail(int status, std::string message);
[[nodiscard]] Finish fail(const Error& error);
// Of what the command line says or names; what cannot be there is a bad argument.
[[nodiscard]] Finish fail_on_argument(const Error& error);

using Command = std::function<Finish(const Globals&)>;

[[nodiscard]] Client& connect(const Globals& globals);  // the session's
// For a command with a timeout of its own: no single call takes much longer than that.
[[nodiscard]] Globals with_calls_within(Globals globals, Duration timeout);

// The caller's view of the users. It is empty where the caller is no user, and may do everything.
[[nodiscard]] Result<AuthResult> auth_of(const Globals& globals, Client& client, bool serializable = false);

// A watch waits for a connection for ever, and a call to one node not at all. With a --dial-timeout of the
// user's these wait that long.
[[nodiscard]] Result<void> await_connection(const Globals& globals);
[[nodiscard]] Result<wire::NodeStatus> await_status(const Globals& globals, Client& client,
                                                    const std::string& endpoint);
// For a command that runs until it is stopped: see Session::outlive_endpoints().
[[nodiscard]] Client& connect_for_long(const Globals& globals);

}  // namespace kvbus::kvctl
