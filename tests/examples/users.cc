// Adds a user with a password and a role, and acts as that user. It needs root's key in KVCTL_KEYS.
#include <kvbus/password.h>

#include "examples/example.h"

int main(int argc, char** argv) {
    const kvbus::ClientOptions options = options_from(argc, argv);
    kvbus::Client client(options);

    const std::string password = "correct horse";
    const auto hash = kvbus::hash_password(password);
    if (!hash.ok()) return fail(hash.error());
    using enum kvbus::AuthChangeKind;
    const kvbus::Permission notes{kvbus::Access::read_write, "notes/", kvbus::prefix_end("notes/")};
    for (const kvbus::AuthChange& change :
         {kvbus::AuthChange{.kind = add_user, .name = "carol", .password = *hash},
          {.kind = add_role, .role = "writer"},
          {.kind = grant_permission, .role = "writer", .permission = notes},
          {.kind = grant_role, .name = "carol", .role = "writer"}}) {
        if (const auto done = client.change_auth(change); !done.ok()) return fail(done.error());
    }

    auto token = kvbus::log_in(client, "carol", password);
    if (!token.ok()) return fail(token.error());
    kvbus::Client as_carol({.keys = options.keys, .token = *token});

    const auto note = as_carol.put("notes/1", "mine");
    if (!note.ok()) return fail(note.error());
    std::cout << name_of(as_carol.put("greeting", "hello").error().code) << "\n";
}
