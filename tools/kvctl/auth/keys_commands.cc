// keys create, add, remove, renew, list: the keys of nodes and of the cluster.
#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <map>

#include "base/text.h"
#include "client/key_files.h"
#include "kvctl/add_command.h"
#include "kvctl/auth/auth_support.h"
#include "kvctl/auth/credentials.h"
#include "kvctl/auth/node_files.h"
#include "kvctl/each_endpoint.h"
#include "kvctl/exit_status.h"
#include "kvctl/flags.h"
#include "kvctl/output.h"

namespace kvbus::kvctl {
namespace {

constexpr const char* witness_line = "witness = true\n";

struct KeysFlags {
    std::vector<std::string> nodes;
    std::string node;
    std::string dir;
    std::string witness;
    bool from_cluster = false;
    bool is_witness = false;
};

void add_keys_dir(CLI::App& app, KeysFlags& flags) {
    add_optional(app, "--dir", flags.dir, "Where the files are written (default: here)");
}

std::string path_in(const std::string& dir, const std::string& name, const char* file = "") {
    return std::filesystem::path(dir) / name / file;
}

// --- create ------------------------------------------------------------------------------------------------

void add_keys_create_flags(CLI::App& app, KeysFlags& flags) {
    add_optional(app, "NODE", flags.nodes,
                 "NAME=HOST, or NAME=HOST:PORT; the member also takes the next port");
    add_switch(app, "--from-cluster", flags.from_cluster,
               "Take the members from a running cluster without authentication");
    add_optional(app, "--witness", flags.witness, "The name of the member that is a witness");
    add_keys_dir(app, flags);
}

// Writes the nodes' files. Root's key goes to kvctl's default path, unless a file exists there.
Finish write_cluster(const KeysFlags& flags, const std::vector<NodePlace>& nodes, std::vector<NewFile> files,
                     const std::string& advice) {
    std::vector<std::string> names, endpoints, dirs;
    for (const NodePlace& node : nodes) {
        names.push_back(node.name);
        if (node.name != flags.witness) endpoints.push_back(text_of(node.client));
        dirs.push_back(path_in(flags.dir, node.name));
    }
    const client::ClusterKeys keys = client::make_cluster_keys(names, endpoints);
    for (const wire::KeyFile& node : keys.nodes)
        files.push_back(key_file_at(path_in(flags.dir, node.name, "kvd.key"), node));
    std::error_code ignored;
    const bool is_found = !own_key_path().empty() && !std::filesystem::exists(own_key_path(), ignored);
    const std::string root_path =
        is_found ? own_key_path() : (std::filesystem::path(flags.dir) / "root.key").native();
    files.push_back(key_file_at(root_path, keys.root));
    if (const Result<void> written = write_files(files); !written) return fail(written.error());
    return {exit_ok,
            "Wrote " + joined_by(dirs, " ") +
                " (for /etc/kvbus of each member), and the key of the user root: " + root_path + "\n" +
                (is_found ? "" : "kvctl takes it with --keys, or from KVCTL_KEYS\n") + advice,
            {}};
}

// Clients without a key keep their port, and those with one get another.
Finish create_for_cluster(const Globals& globals, KeysFlags flags) {
    if (const Result<void> possible = check_uses_key_files(globals); !possible) return fail(possible.error());
    constexpr std::uint16_t port_distance = 3;  // The peer and HTTP ports lie in between.
    const Result<MemberList> members = members_with_endpoints(globals);
    if (!members) return fail(members.error());
    if (!globals.keys.empty())
        return fail(exit_arguments,
                    "that cluster has keys already; 'kvctl keys renew cluster' makes new ones");
    std::vector<NodePlace> nodes;
    std::string advice =
        "Give each member its kvd.key, and in its kvd.toml these lines in place of those for clients:\n";
    for (const Member& member : members->members) {
        const auto plain = wire::tcp_url_of(member.client_url);
        if (!plain) return fail(exit_error, "member " + member.name + ": " + std::string(place_unknown));
        wire::TcpUrl keyed = *plain;
        keyed.port += port_distance;
        nodes.push_back({member.name, keyed, {}});
        advice += "\n# " + member.name + "\n" + listening_lines("client", keyed) +
                  setting_line("listen-plain", text_of(listened_on(*plain))) + "require-keys = true\n";
    }
    const Result<client::Roster> roster = client::roster(connect(globals));
    if (!roster) return fail(roster.error());
    for (const Member& member : roster->members) {
        if (!roster->is_witness(member.id)) continue;
        flags.witness = member.name;
        nodes.push_back({member.name, {}, {}});
        advice += "\n# " + member.name + "\nrequire-keys = true\n";
    }
    return write_cluster(flags, nodes, {},
                         advice + "\nThen restart the members, one right after the other.\n");
}

Finish create_keys(const Globals& globals, const KeysFlags& flags) {
    if (flags.nodes.empty() != flags.from_cluster)
        return fail(exit_arguments,
                    "name the members, as in n1=10.0.0.1 n2=10.0.0.2 n3=10.0.0.3, or else --from-cluster");
    if (flags.from_cluster) return create_for_cluster(globals, flags);
    const auto nodes = parse_node_places(flags.nodes);
    if (!nodes) return fail_on_argument(nodes.error());
    std::vector<std::string> founders;
    for (const NodePlace& node : *nodes)
        founders.push_back(node.name + "=" + text_of(node.peer));
    std::string settings = setting_line("initial-cluster", joined_by(founders, ","));
    if (!flags.witness.empty()) {
        if (std::ranges::count(*nodes, flags.witness, &NodePlace::name) == 0 || nodes->size() < 3)
            return fail(exit_arguments, "--witness: name one of three or more members");
        settings += setting_line("initial-witness", flags.witness);
    }
    std::vector<NewFile> files;
    for (const NodePlace& node : *nodes)
        files.push_back(
            {path_in(flags.dir, node.name, "kvd.toml"),
             node_configuration(node, settings + (node.name == flags.witness ? witness_line : "")), false});
    return write_cluster(flags, *nodes, std::move(files), "");
}

// --- add, remove, renew ------------------------------------------------------------------------------------

// Returns a node's key file without the node's own key pair.
Result<wire::KeyFile> shared_by_nodes(const Globals& globals, const AuthResult& auth) {
    Result<wire::KeyFile> file = cluster_part_of_key_files(globals, auth.state);
    if (!file) return file;
    file->server_secret_key = auth.cluster_secret;
    file->cluster = auth.header.cluster;
    file->auth_revision = auth.state.revision + 1;
    for (const NodeKeys& node : auth.state.nodes)
        file->nodes.push_back({node.name, node.keys.back().key});
    return file;
}

wire::KeyFile node_key_file(const std::string& name, const wire::KeyFile& shared) {
    const wire::KeyFile own = client::make_key_file(name, shared);
    wire::KeyFile file = shared;
    file.name = name;
    file.public_key = own.public_key;
    file.secret_key = own.secret_key;
    std::erase_if(file.nodes, [&](const NamedKey& node) { return node.name == name; });
    file.nodes.push_back({name, file.public_key});
    return file;
}

void add_keys_add_flags(CLI::App& app, KeysFlags& flags) {
    add_required(app, "NODE", flags.node, "NAME=HOST, or NAME=HOST:PORT");
    add_switch(app, "--witness", flags.is_witness, "The member is a witness: it votes, but gets no data");
    add_keys_dir(app, flags);
}

Finish add_node_key(const Globals& globals, const KeysFlags& flags) {
    if (const Result<void> possible = check_uses_key_files(globals); !possible) return fail(possible.error());
    const auto places = parse_node_places({flags.node});
    if (!places) return fail_on_argument(places.error());
    const NodePlace& node = places->front();
    const Result<AuthResult> auth = connect(globals).auth(true);
    if (!auth) return fail(auth.error());
    const Result<wire::KeyFile> shared = shared_by_nodes(globals, *auth);
    if (!shared) return fail(shared.error());
    wire::KeyFile file = node_key_file(node.name, *shared);
    if (!flags.is_witness) file.endpoints.push_back(text_of(node.client));
    const std::string configuration =
        node_configuration(node, setting_line("join", joined_by(shared->endpoints, ",")) +
                                     (flags.is_witness ? witness_line : ""));
    return change_auth(globals,
                       {.kind = AuthChangeKind::add_node, .name = node.name, .public_key = file.public_key},
                       "Wrote " + path_in(flags.dir, node.name) +
                           " (for /etc/kvbus of that member); it joins when it starts",
                       {key_file_at(path_in(flags.dir, node.name, "kvd.key"), file),
                        {path_in(flags.dir, node.name, "kvd.toml"), configuration, false}});
}

void add_keys_remove_flags(CLI::App& app, KeysFlags& flags) {
    add_required(app, "NAME", flags.node, "The name of a member that has not joined");
}

Finish remove_node_key(const Globals& globals, const KeysFlags& flags) {
    if (const Result<void> possible = check_uses_key_files(globals); !possible) return fail(possible.error());
    return change_auth(globals, {.kind = AuthChangeKind::remove_node, .name = flags.node},
                       "The key of " + flags.node + " is removed");
}

// Lets kvctl reach the nodes with either cluster key. A node's file is replaced anyway.
void note_next_cluster_key(const std::string& path, const std::string& present, const std::string& next) {
    Result<wire::KeyFile> own = client::read_key_file(path);
    if (!own || own->is_of_node()) return;
    own->server_key = present;
    own->next_server_key = next;
    std::error_code error;
    const std::string real = std::filesystem::canonical(path, error), beside = real + ".new";
    if (error || !client::write_key_file(beside, *own) || std::rename(beside.c_str(), real.c_str()) != 0)
        write_warning(path + " cannot be changed; add the line next-server-key to it yourself");
}

Finish renew_cluster_key(const Globals& globals, const AuthState& state, const wire::KeyFile& shared,
                         const std::string& dir) {
    std::vector<std::string> names;
    for (const NodeKeys& node : state.nodes)
        if (node.has_joined) names.push_back(node.name);
    client::ClusterKeys keys = client::make_cluster_keys(names, shared.endpoints);
    std::vector<NewFile> files;
    for (wire::KeyFile& node : keys.nodes) {
        node.root_key.clear();
        node.cluster = shared.cluster;
        node.auth_revision = shared.auth_revision;
        files.push_back(key_file_at(path_in(dir, node.name, "kvd.key"), node));
    }
    const std::string& next = keys.root.server_key;
    Finish finish = change_auth(
        globals, {.kind = AuthChangeKind::renew_cluster, .public_key = next, .nodes = keys.nodes.at(0).nodes},
        "Wrote " + path_in(dir, "NAME", "kvd.key") + " for " + joined_by(names, ", ") +
            ".\nFirst add this line to the key file of each other user; programs that run learn it by "
            "themselves:\n" +
            setting_line("next-server-key", next) +
            "Then give each member its file, and restart one after the other",
        files);
    if (finish.status == exit_ok) note_next_cluster_key(globals.keys, shared.server_key, next);
    return finish;
}

void add_keys_renew_flags(CLI::App& app, KeysFlags& flags) {
    add_required(app, "NAME", flags.node,
                 "A member's name; or \"cluster\", which also rotates all member credentials");
    add_optional(app, "--dir", flags.dir,
                 "Where the files are written (default: a new directory, renewed-N)");
}

Finish renew_key(const Globals& globals, const KeysFlags& flags) {
    if (const Result<void> possible = check_uses_key_files(globals); !possible) return fail(possible.error());
    const Result<AuthResult> auth = connect(globals).auth(true);
    if (!auth) return fail(auth.error());
    const Result<wire::KeyFile> shared = shared_by_nodes(globals, *auth);
    if (!shared) return fail(shared.error());
    const std::string dir =
        flags.dir.empty() ? "renewed-" + std::to_string(shared->auth_revision) : flags.dir;
    if (flags.node == "cluster") return renew_cluster_key(globals, auth->state, *shared, dir);
    if (std::ranges::find(auth->state.nodes, flags.node, &NodeKeys::name) == auth->state.nodes.end())
        return fail(exit_server, "member " + flags.node + " has no key; 'kvctl keys list' shows which have");
    const wire::KeyFile file = node_key_file(flags.node, *shared);
    const std::string path = path_in(dir, flags.node, "kvd.key");
    return change_auth(
        globals, {.kind = AuthChangeKind::renew_node, .name = flags.node, .public_key = file.public_key},
        "Wrote " + path + ": give it to " + flags.node + " and restart that; its old key goes then",
        {key_file_at(path, file)});
}

// --- list --------------------------------------------------------------------------------------------------

std::string use_of_plain_port(const wire::NodeStatus& node) {
    if (node.plain_idle_ms == 0) return "closed";
    const std::string seconds = std::to_string(node.plain_idle_ms / 1000) + " s";
    return std::to_string(node.plain_connections) + " connections; " +
           (node.plain_client.empty() ? "no request in " + seconds
                                      : "last request " + seconds + " ago from " + node.plain_client);
}

void warn_of_retired_key(const std::string& path, const AuthState& state) {
    const Result<wire::KeyFile> own = client::read_key_file(path);
    if (own && state.cluster_keys.size() == 1 && own->server_key != state.cluster_keys.front())
        write_warning(path +
                      " still trusts the cluster's former key; make its next-server-key its server-key");
}

Finish list_keys(const Globals& globals) {
    if (const Result<void> possible = check_uses_key_files(globals); !possible) return fail(possible.error());
    const Result<AuthResult> auth = connect(globals).auth();
    if (!auth) return fail(auth.error());
    const AuthState& state = auth->state;
    if (state.cluster_keys.empty())
        return fail(exit_server,
                    "user " + auth->caller + " may not list the keys of members; that takes the role root");
    const Result<Targets> members = targets(globals, true);
    if (!members) return fail(members.error());
    std::map<std::string, std::string> plain_ports;
    for (const wire::NodeStatus& node : ask_for_status(globals, *members).nodes)
        plain_ports[node.name] = use_of_plain_port(node);

    Listing listing = listing_of(auth->header, {"NAME", "PUBLIC KEY", "STATE", "PORT WITHOUT KEYS"});
    std::vector<std::string> objects;
    const auto add = [&](const std::string& name, const std::string& key, const std::string& what,
                         const std::string& port) {
        listing.table.add_row({name, key, what, port});
        listing.simple +=
            name + ", " + key + ", " + what + (port.empty() ? "" : ", port without keys: " + port) + "\n";
        objects.push_back(
            JsonObject().add("name", name).add("key", key).add("state", what).add("plain_port", port).text());
    };
    for (const std::string& key : state.cluster_keys)
        add("cluster", key, &key == &state.cluster_keys.front() ? "in use" : "next", "");
    for (const NodeKeys& node : state.nodes) {
        const auto port = plain_ports.find(node.name);
        std::string plain_port;
        if (port != plain_ports.end()) {
            plain_port = port->second;
        } else if (node.has_joined) {
            plain_port = "no answer";
        }
        add(node.name, node.keys.front().key, node.has_joined ? "in use" : "may join", plain_port);
        if (node.keys.size() > 1) add(node.name, node.keys.back().key, "waits for a restart", "");
    }
    listing.json.add_raw("keys", "[" + joined_by(objects, ",") + "]");
    warn_of_retired_key(globals.keys, state);
    return print_listing(globals, listing);
}

}  // namespace

void add_keys_commands(CLI::App& app, Command& chosen) {
    CLI::App& group = add_group(app, "keys", "Creates and rotates member credentials (for data, see get)",
                                "Example: kvctl keys create n1=10.0.0.1 n2=10.0.0.2 n3=10.0.0.3");
    add_command(group, chosen,
                {"create", "Creates the configuration and key files of a new cluster",
                 "No file is overwritten. Root's key file goes to ~/.config/kvbus/kvctl.key unless that file "
                 "exists.\n\n"
                 "Example: kvctl keys create n1=10.0.0.1 n2=10.0.0.2 n3=10.0.0.3"},
                add_keys_create_flags, create_keys);
    add_command(group, chosen,
                {"add", "Creates the configuration and key file of an additional member",
                 "Example: kvctl keys add n4=10.0.0.4"},
                add_keys_add_flags, add_node_key);
    add_command(group, chosen,
                {"remove", "Revokes the credential of a member that has not joined",
                 "To revoke a member's credential, use \"member remove\".\n\nExample: kvctl keys remove n4"},
                add_keys_remove_flags, remove_node_key);
    add_command(group, chosen,
                {"renew", "Rotates the credential of a member or the cluster, online",
                 "Both credentials are valid until the member restarts with the new one.\n\n"
                 "Example: kvctl keys renew n2"},
                add_keys_renew_flags, renew_key);
    add_command(group, chosen,
                {"list", "Lists the public keys, rotations in progress, and the use of unauthenticated ports",
                 "Example: kvctl keys list -w table"},
                list_keys);
}

}  // namespace kvbus::kvctl
