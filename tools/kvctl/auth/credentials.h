// Who kvctl is to a cluster: the key file that it finds, and the password that a person types.
#pragma once

#include <string>

#include <kvbus/error.h>

#include "kvctl/command.h"

namespace kvbus::kvctl {

// ~/.config/kvbus/kvctl.key; empty without a home.
[[nodiscard]] std::string own_key_path();

// Sets `keys` when it is not named, and takes the endpoints from the file when those are not.
//
// A file that was only found counts for its own endpoints alone. So commands for another cluster, such as
// that of kvd dev, go on as they did before there was one.
void choose_keys(Selection& selection, bool are_endpoints_named);

// One line: from the terminal without an echo, or else from the session's values.
[[nodiscard]] Result<std::string> read_password(const Globals& globals, const std::string& prompt,
                                                bool from_terminal);

}  // namespace kvbus::kvctl
