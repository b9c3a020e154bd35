// Finds kvctl's key file, and reads passwords.
#pragma once

#include <string>

#include <kvbus/error.h>

#include "kvctl/command.h"

namespace kvbus::kvctl {

// ~/.config/kvbus/kvctl.key; empty without a home.
[[nodiscard]] std::string own_key_path();

// Sets `keys` when it is not named, and takes the endpoints from the file when those are not.
//
// A default key file applies only to its own endpoints, so it does not affect other clusters, like kvd dev's.
void choose_keys(Selection& selection, bool are_endpoints_named);

// Reads one line from the terminal without echo, or else from the session's input.
[[nodiscard]] Result<std::string> read_password(const Globals& globals, const std::string& prompt,
                                                bool from_terminal);

}  // namespace kvbus::kvctl
