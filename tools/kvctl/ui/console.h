// Answers the requests of the web console: its files to anybody on this machine, and its API, POST /api/NAME
// with a JSON object, only to its own page with the token. Any thread.
#pragma once

#include <string>

#include "http/server.h"
#include "kvctl/command.h"
#include "kvctl/values/decoder.h"

namespace kvbus::kvctl {

struct Console {
    const Globals& globals;
    Client& client;
    std::string token;
    bool is_read_only = false;
    values::Decoder decoder;

    [[nodiscard]] http::Response answer(const http::Request& request) const;
    [[nodiscard]] bool may_have_token(std::string_view start_of_body) const;
};

}  // namespace kvbus::kvctl
