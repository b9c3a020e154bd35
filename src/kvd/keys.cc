#include "kvd/keys.h"

#include <filesystem>

#include "base/invalid_input.h"
#include "client/key_files.h"
#include "config/credential.h"

namespace kvbus::kvd {
namespace {

Result<wire::KeyFile> read_node_keys(const std::string& path, const std::string& name) {
    auto file = client::read_key_file(path);
    if (!file) return file;
    if (!file->is_of_node())
        return invalid_input("key file " + path + ": it is that of user " + file->name +
                             "; a member needs its kvd.key, from 'kvctl keys create' or 'kvctl keys add'");
    if (file->name != name)
        return invalid_input("key file " + path + ": it is that of member " + file->name +
                             ", and this member is " + name + " (--name); each member needs its own");
    return file;
}

}  // namespace

std::string find_key_file(const std::string& config_path) {
    const std::filesystem::path config = config_path;
    return find_credential("kvd.key",
                           config.empty() ? config : std::filesystem::path(config).replace_extension(".key"));
}

Result<void> check_keys(const Flags& flags, Config& config) {
    if (!flags.keys.empty()) {
        auto file = read_node_keys(flags.keys, config.name);
        if (!file) return file.error();
        config.keys = std::move(*file);
        config.key_file = flags.keys;
        return {};
    }
    if (config.listen_plain)
        return invalid_input(
            "--listen-plain: is for a member with keys, and there are none; put its kvd.key beside the "
            "file of --config, or name it with --keys");
    const std::string open_port = open_port_of(config);
    if (!config.requires_keys || open_port.empty()) return {};
    return invalid_input(open_port +
                         " is open to the network, and there are no keys: make some with 'kvctl keys "
                         "create', and put this member's kvd.key beside the file of --config");
}

Result<void> check_socket_dir(const Flags& flags, Config& config) {
    if (flags.socket_dir.empty()) return {};
    if (!flags.keys.empty() || !flags.listen_plain.empty() || !flags.advertise_client.empty() ||
        flags.listen_client != Flags{}.listen_client || flags.listen_peer != Flags{}.listen_peer)
        return invalid_input(
            "--socket-dir: a member of kvbus-etcd has no ports and no key file of its own; leave out keys, "
            "listen-client, advertise-client, listen-peer and listen-plain");
    using std::filesystem::perms;
    std::error_code unknown;
    const auto status = std::filesystem::status(flags.socket_dir, unknown);
    const bool is_shared = (status.permissions() & (perms::group_all | perms::others_all)) != perms::none;
    if (flags.form == MemberForm::kvbus_etcd && is_directory(status) && is_shared) {
        config.warnings.push_back(flags.socket_dir +
                                  " does not have mode 700, so this member opens no socket for kvctl; name a "
                                  "private directory with --socket-dir");
        config.sockets.emplace();
        return {};
    }
    if (!flags.socket_dir.starts_with('/') ||
        flags.socket_dir.size() > wire::SocketDirectory::path_bytes_max || !is_directory(status) || is_shared)
        return invalid_input("--socket-dir: '" + flags.socket_dir +
                             "' is not a directory with mode 700 and an absolute "
                             "path of at most " +
                             std::to_string(wire::SocketDirectory::path_bytes_max) + " bytes");
    config.sockets = {flags.socket_dir};
    return {};
}

std::string open_port_of(const Config& config) {
    const auto unless_loopback = [](const char* flag, const wire::TcpUrl& url) {
        return wire::is_loopback(url) ? "" : flag + (" " + text_of(url));
    };
    if (config.keys)
        return config.listen_plain ? unless_loopback("--listen-plain", *config.listen_plain) : "";
    const std::string client = unless_loopback("--listen-client", config.listen_client);
    return client.empty() ? unless_loopback("--listen-peer", config.listen_peer) : client;
}

}  // namespace kvbus::kvd
