// Finds a bucket's address and credentials: in its URL, then in the AWS_* variables, then in the profile
// files. The instance metadata service is never asked.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "kvctl/offsite/s3/protocol.h"

namespace kvbus::kvctl::offsite {

// The settings of one profile in ~/.aws/config or ~/.aws/credentials. A nested setting is named
// PARENT.NAME. Errors name the line.
using Profile = std::map<std::string, std::string>;
[[nodiscard]] Result<Profile> parse_profile(std::string_view saved, std::string_view name);

struct WebIdentity {
    std::string token_file;
    std::string role;
    std::string session_name;
    std::string endpoint;  // of the security token service
};

struct BucketSettings {
    std::string origin;
    std::string path;    // The path of the bucket itself: empty, or /BUCKET in path style.
    std::string prefix;  // Empty, or ends with /.
    std::string region;
    std::string ca_file;
    Credentials credentials;  // Empty if `web_identity` provides them.
    WebIdentity web_identity;
};

using Variables = std::function<std::string(const char* name)>;  // An unset one is empty.

// `url` is s3://BUCKET[/PREFIX][?endpoint=URL&region=NAME&profile=NAME&path-style=true|false].
// Errors: invalid_argument.
[[nodiscard]] Result<BucketSettings> bucket_settings(std::string_view url, const Variables& variable);

// Errors: invalid_argument, for a file that cannot be read or is too large for settings or keys.
[[nodiscard]] Result<std::string> read_small_file(const std::string& path);

}  // namespace kvbus::kvctl::offsite
