// The flags that stand before or after any command, and the environment that stands in for them.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include <kvbus/error.h>

#include "kvctl/command.h"

namespace kvbus::kvctl {

struct GlobalFlags {
    std::string endpoints = "tcp://127.0.0.1:4370";
    std::string dial_timeout = "2s";
    std::string command_timeout = "5s";
    std::string write_out = "simple";
    std::string context;
    std::string keys;
    std::string user;  // NAME, or NAME:PASSWORD
    std::string password;
    std::string cacert;
    std::string cert;
    std::string key;
    std::string discovery_domain;
    std::string discovery_service;
    bool is_discovery_insecure = true;
    bool skips_verification = false;
    bool is_transport_insecure = true;
    bool hex = false;
    bool text = false;
};

void add_global_flags(CLI::App& app, GlobalFlags& flags);

// The words that make the same globals of a command line, but for the selection.

[[nodiscard]] std::vector<std::string> global_words(const Globals& globals);

// The error names the flag, or the variable, and what it takes. `words` are those of the command line itself.
[[nodiscard]] Result<Globals> check(GlobalFlags& flags, const CLI::App& parsed,
                                    const std::vector<std::string>& words = {},
                                    const Selection* shell = nullptr);

[[nodiscard]] bool names_flag(const std::vector<std::string>& words, const std::string& flag);

// Of --user or --password; none: it is to be asked for.
[[nodiscard]] std::optional<std::string> password_of(const GlobalFlags& flags);

// A warning for each variable of the environment that is nearly one of kvctl's.
[[nodiscard]] std::vector<std::string> misspelt_variables();

}  // namespace kvbus::kvctl
