#include "kvctl/auth/credentials.h"

#include <algorithm>
#include <array>
#include <cstdio>
#include <cstdlib>
#include <istream>

#include <termios.h>
#include <unistd.h>

#include "client/key_files.h"

namespace kvbus::kvctl {
namespace {

constexpr const char* node_key_path = "/etc/kvbus/kvd.key";

// Ctrl-C ends the line rather than the process, which would leave the terminal without its echo.
Result<std::string> type_password(const std::string& prompt) {
    termios before{};
    tcgetattr(STDIN_FILENO, &before);
    termios hidden = before;
    hidden.c_lflag &= ~static_cast<tcflag_t>(ECHO | ISIG);
    hidden.c_cc[VEOL] = before.c_cc[VINTR];
    tcsetattr(STDIN_FILENO, TCSANOW, &hidden);
    std::fputs(prompt.c_str(), stderr);
    std::array<char, 4096> line{};
    const ssize_t size = read(STDIN_FILENO, line.data(), line.size());
    tcsetattr(STDIN_FILENO, TCSANOW, &before);
    std::fputs("\n", stderr);
    if (size <= 0 || line.at(static_cast<std::size_t>(size - 1)) != '\n')
        return Error{Code::invalid_argument, "no password was typed; nothing was done"};
    return std::string(line.data(), static_cast<std::size_t>(size - 1));
}

// kvbus-backup.service gets the node's key as a credential, or a stand-in when there is none.
std::string service_key_path() {
    const char* directory = std::getenv("CREDENTIALS_DIRECTORY");
    const std::string path = directory == nullptr ? "" : directory + std::string("/kvd.key");
    return !path.empty() && client::read_key_file(path) ? path : "";
}

}  // namespace

std::string own_key_path() {
    const std::string config = environment_variable("XDG_CONFIG_HOME"), home = environment_variable("HOME");
    if (config.empty() && home.empty()) return "";
    return (config.empty() ? home + "/.config" : config) + "/kvbus/kvctl.key";
}

// An unusable file is still chosen, so that the client reports the problem if the command needs a key.
void choose_keys(Selection& selection, bool are_endpoints_named) {
    const bool is_named = !selection.keys.empty();
    if (is_named && are_endpoints_named) return;
    for (const std::string& path :
         is_named ? std::vector{selection.keys}
                  : std::vector<std::string>{service_key_path(), own_key_path(), node_key_path}) {
        if (access(path.c_str(), R_OK) != 0) continue;
        const Result<wire::KeyFile> file = client::read_key_file(path);
        if (!are_endpoints_named && file && !file->endpoints.empty()) selection.endpoints = file->endpoints;
        if (!are_endpoints_named ||
            (file &&
             std::ranges::find_first_of(selection.endpoints, file->endpoints) != selection.endpoints.end())) {
            selection.keys = path;
            return;
        }
    }
}

Result<std::string> read_password(const Globals& globals, const std::string& prompt, bool from_terminal) {
    if (from_terminal && isatty(STDIN_FILENO) != 0) return type_password(prompt);
    std::string line;
    if (!std::getline(globals.session->values(), line))
        return Error{Code::invalid_argument, "there is no password on stdin, and no terminal to type one at"};
    if (line.ends_with('\r')) line.pop_back();
    return line;
}

}  // namespace kvbus::kvctl
