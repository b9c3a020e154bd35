// What commands share that run one after the other in one process: the connection to the cluster, and where
// values that are not on the command line come from. One thread.
#pragma once

#include <istream>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include <kvbus/client.h>

#include "base/time.h"

namespace kvbus::kvctl {

struct Globals;
class EtcdPort;
class LineReader;

// A client that talks to these endpoints and no others: kvctl goes where it is sent.
[[nodiscard]] ClientOptions client_options(const Globals& globals, std::vector<std::string> endpoints);
[[nodiscard]] std::unique_ptr<Client> make_client(const Globals& globals, const ClientOptions& options);

class Session {
  public:
    // `values` outlives it.
    explicit Session(std::istream& values) : values_(&values) {}

    // The same as last time while endpoints, keys and timeouts are the same.
    [[nodiscard]] Client& client(const Globals& globals);
    // From now on the client uses other members while none of its endpoints can serve.
    void outlive_endpoints() { outlives_endpoints_ = true; }
    // For Globals::user. Without a password it is the token of that user's last login, or one is asked for.
    // `context` is the one whose credentials are used.
    [[nodiscard]] Result<std::string> log_in(const Globals& globals, std::optional<std::string> password,
                                             const std::string& context);

    [[nodiscard]] std::istream& values() const { return *values_; }

    // Within the REPL stdin is the commands: values do not come from there.
    [[nodiscard]] bool in_repl() const { return in_repl_; }
    void enter_repl(std::istream& values, LineReader* script) {
        values_ = &values, script_ = script, in_repl_ = true;
    }
    void leave_repl(std::istream& values) { values_ = &values, script_ = nullptr, in_repl_ = false; }
    // The REPL takes the name after the command, and uses that context from then on.
    void switch_context(std::string name) { next_context_ = std::move(name); }
    [[nodiscard]] std::string take_next_context() { return std::exchange(next_context_, ""); }
    // For a command that reads lines: the reader of the REPL's script knows its encoding and line number.
    [[nodiscard]] LineReader& lines_or(LineReader& own) const { return script_ != nullptr ? *script_ : own; }

  private:
    using Target = std::tuple<std::vector<std::string>, Duration, Duration, std::string, std::string,
                              std::shared_ptr<EtcdPort>>;

    std::istream* values_;
    LineReader* script_ = nullptr;
    Target target_;
    std::unique_ptr<Client> client_;
    std::map<std::pair<std::string, std::string>, std::string> tokens_;  // by context and user
    std::string next_context_;
    bool in_repl_ = false;
    bool outlives_endpoints_ = false;
};

}  // namespace kvbus::kvctl
