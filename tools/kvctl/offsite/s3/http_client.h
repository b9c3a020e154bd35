// HTTP requests through libcurl, which also finds proxies in the environment. Any thread.
//
// The library is loaded at the first request, because linking it would slow down each start of kvctl.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "kvctl/offsite/store/store.h"

namespace kvbus::kvctl::offsite {

struct HttpRequest {
    std::string method;
    std::string origin;  // SCHEME://HOST[:PORT]
    std::string path;    // Not yet percent-encoded, like the query.
    std::map<std::string, std::string> query{};
    std::map<std::string, std::string> headers{};  // The names are in lower case.
    std::string_view body{};
};

struct HttpReply {
    long status = 0;
    std::string body;
    std::map<std::string, std::string> headers;  // The names are in lower case.
};

[[nodiscard]] std::string percent_encoded(std::string_view text, bool keeps_slashes = false);
[[nodiscard]] std::string query_text(const std::map<std::string, std::string>& query);

// Follows no redirection, and keeps the connection for a later request. Without `ca_file`, the
// system's authorities apply. Errors: unavailable, invalid_argument (TLS or libcurl is set up wrongly),
// timeout, closed.
[[nodiscard]] Result<HttpReply> send(const HttpRequest& request, const std::string& ca_file,
                                     const IsCancelled& is_cancelled);

}  // namespace kvbus::kvctl::offsite
