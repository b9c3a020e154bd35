// Helpers of the commands user, role, auth and keys.
#pragma once

#include <string>
#include <vector>

#include "kvctl/command.h"
#include "kvctl/json_object.h"
#include "kvctl/text_table.h"
#include "wire/key_file.h"

namespace kvbus::kvctl {

struct NewFile {
    std::string path;
    std::string text;
    bool is_secret = true;
};
[[nodiscard]] NewFile key_file_at(const std::string& path, const wire::KeyFile& file);

// Writes all files or none, and creates their directories. Errors: in_use, io.
[[nodiscard]] Result<void> write_files(const std::vector<NewFile>& files);

// Prints the sentence; JSON has the header instead.
// The files are written first, so that the cluster never has a key whose secret is lost. They are removed if
// the change has definitely failed.
[[nodiscard]] Finish change_auth(const Globals& globals, const AuthChange& change,
                                 const std::string& sentence, const std::vector<NewFile>& files = {});

// Returns the part that all key files of the cluster share: its public keys and its members' addresses.
[[nodiscard]] Result<wire::KeyFile> cluster_part_of_key_files(const Globals& globals, const AuthState& state);

// One answer in each output format.
struct Listing {
    std::string simple;
    TextTable table;
    JsonObject json;
};
[[nodiscard]] Listing listing_of(const Header& header, std::vector<std::string> titles);
[[nodiscard]] Finish print_listing(const Globals& globals, const Listing& listing);

// The format is that of etcdctl's "role get".
[[nodiscard]] std::string role_text(const Role& role);

// Errors: unsupported, at a client URL or a socket.
[[nodiscard]] Result<void> check_uses_key_files(const Globals& globals);

}  // namespace kvbus::kvctl
