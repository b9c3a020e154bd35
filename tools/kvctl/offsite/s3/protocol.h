// Signs requests to S3 (Signature Version 4), and reads the XML of its replies. Pure.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "kvctl/offsite/s3/http_client.h"

namespace kvbus::kvctl::offsite {

struct Credentials {
    std::string key_id;
    std::string secret;
    std::string session_token{};
};

// Adds the headers that S3 needs, and a signature of all headers and of the body. libcurl 7.88 has a signer
// too, but it neither sorts the query nor hashes an upload.
void sign(HttpRequest& request, const Credentials& credentials, const std::string& region,
          std::chrono::milliseconds now);

// The text of the first element with this name, with its entities decoded; or "".
[[nodiscard]] std::string element_text(std::string_view xml, std::string_view name);

struct ListPage {
    std::vector<std::pair<std::string, std::uint64_t>> objects;  // Keys with sizes, and common prefixes.
    std::string next_token;                                      // Empty on the last page.
};
// Returns nothing unless the reply is a whole ListBucketResult, since a short list would look like lost
// objects.
[[nodiscard]] std::optional<ListPage> parse_list_page(std::string_view xml);

// The cause of a reply that is no success, and the way out. The code is one of those of Store.
[[nodiscard]] Error error_of(const HttpReply& reply);

}  // namespace kvbus::kvctl::offsite
