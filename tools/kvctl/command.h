// What every command of kvctl gets and gives. A command does its work and returns its output as text; main
// writes it.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include <kvbus/client.h>

#include "base/time.h"
#include "kvctl/printer.h"
#include "kvctl/session.h"

namespace CLI {
class App;
}

namespace kvbus::kvctl {

// The flags that all commands share, checked.
struct Globals {
    std::vector<std::string> endpoints;
    Duration dial_timeout{};
    Duration timeout{};
    PrintOptions print;
    std::vector<std::string> run = {};  // the command that watch or lock shall run
    Session* session = nullptr;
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

}  // namespace kvbus::kvctl
