#include "config/credential.h"

#include <cstdint>
#include <cstdlib>
#include <string_view>
#include <system_error>

namespace kvbus {

std::string find_credential(const std::string& name, const std::filesystem::path& beside) {
    namespace fs = std::filesystem;
    // The units set the credential to this word, so that a daemon without a key file starts too.
    constexpr std::string_view no_credential = "none";
    std::error_code error;
    if (const char* credentials = std::getenv("CREDENTIALS_DIRECTORY")) {
        const fs::path credential = fs::path(credentials) / name;
        const std::uintmax_t bytes = fs::file_size(credential, error);
        if (!error) return bytes == no_credential.size() ? "" : credential.native();
    }
    // A dangling symbolic link counts, or the daemon would start without keys.
    return fs::exists(fs::symlink_status(beside, error)) ? beside.native() : "";
}

}  // namespace kvbus
