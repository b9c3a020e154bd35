// What the commands of `kvctl offsite` share.
#pragma once

#include "kvctl/command.h"

namespace kvbus::kvctl::offsite {

constexpr const char* url_help =
    "A directory, or s3://BUCKET/FOLDER[?endpoint=URL&region=NAME&profile=NAME&path-style=true]";

// The endpoints at which this caller reaches the members that hold data.
[[nodiscard]] Result<std::vector<std::string>> member_endpoints(const Globals& globals, Client& client);

[[nodiscard]] Finish list_copies(const Globals& globals, const std::string& url);

void add_copy_command(CLI::App& group, Command& chosen);

}  // namespace kvbus::kvctl::offsite
