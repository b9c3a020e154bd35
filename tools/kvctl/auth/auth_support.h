// What the commands user, role, auth and keys share: making a change, and printing what there is.
#pragma once

#include <string>
#include <vector>

#include "kvctl/command.h"
#include "kvctl/json_object.h"
#include "kvctl/text_table.h"
#include "wire/key_file.h"

namespace kvbus::kvctl {

// Prints the sentence; JSON has the header instead.
[[nodiscard]] Finish change_auth(const Globals& globals, const AuthChange& change,
                                 const std::string& sentence);

struct NewFile {
    std::string path;
    std::string text;
    bool is_secret = true;
};
[[nodiscard]] NewFile key_file_at(const std::string& path, const wire::KeyFile& file);

// All of them with their directories, or none. Errors: in_use, io.
[[nodiscard]] Result<void> write_files(const std::vector<NewFile>& files);

// The files come first, so that the cluster never has a key whose secret is lost. They go again when the
// change is certainly not made.
[[nodiscard]] Finish change_auth(const Globals& globals, const AuthChange& change,
                                 const std::string& sentence, const std::vector<NewFile>& files);

// What all key files of that cluster have: its public keys, and the addresses of its members.
[[nodiscard]] Result<wire::KeyFile> cluster_part_of_key_files(const Globals& globals, const AuthState& state);

// One answer in each output format.
struct Listing {
    std::string simple;
    TextTable table;
    JsonObject json;
};
[[nodiscard]] Listing listing_of(const Header& header, std::vector<std::string> titles);
[[nodiscard]] Finish print_listing(const Globals& globals, const Listing& listing);

[[nodiscard]] std::string joined_by(const std::vector<std::string>& items, const char* separator);

// As etcdctl's "role get" prints it.
[[nodiscard]] std::string role_text(const Role& role);

// Errors: unsupported, at a client URL or a socket.
[[nodiscard]] Result<void> check_uses_key_files(const Globals& globals);

}  // namespace kvbus::kvctl
