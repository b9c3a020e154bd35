#include "client/key_files.h"

#include <array>
#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <map>
#include <mutex>
#include <system_error>
#include <utility>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/descriptor.h"
#include "base/write_and_sync.h"
#include "zmq/curve.h"

namespace kvbus::client {
namespace {

constexpr std::size_t key_file_bytes_max = 64 << 10;

std::string system_reason() {
    return std::generic_category().message(errno);
}

Error unusable(const std::string& path, const std::string& why) {
    return {Code::invalid_argument, "key file " + path + ": " + why};
}

// A group may read it: that is how systemd and Kubernetes hand a secret to a service.
Result<std::string> read_secret(const std::string& path, int open_flags = 0) {
    const Descriptor file(open(path.c_str(), O_RDONLY | O_CLOEXEC | open_flags));
    struct stat status {};
    if (file.fd() < 0 && errno == EACCES)
        return unusable(
            path, system_reason() + "; let user " + std::to_string(geteuid()) + " or its group read it");
    if (file.fd() < 0 || fstat(file.fd(), &status) != 0 || fcntl(file.fd(), F_SETFL, 0) != 0)
        return unusable(path, system_reason());
    if (S_ISREG(status.st_mode) && (status.st_mode & (S_IRWXO | S_IWGRP)) != 0)
        return unusable(path, "others can read or change it; run: chmod 600 " + path);
    std::string bytes;
    std::array<char, 4096> block{};
    while (bytes.size() <= key_file_bytes_max) {
        const ssize_t size = read(file.fd(), block.data(), block.size());
        if (size == 0) return bytes;
        if (size < 0 && errno != EINTR) return unusable(path, system_reason());
        if (size > 0) bytes.append(block.data(), static_cast<std::size_t>(size));
    }
    return unusable(path, "it is too large to be one");
}

// A pipe, as of --keys <(pass show kvbus), can be read only once, and a program may make several clients.
// Later reads do not wait for a writer, and repeat the last key if there is none.
Result<std::string> read_secret_or_pipe(const std::string& path) {
    struct stat status {};
    if (stat(path.c_str(), &status) != 0 || !S_ISFIFO(status.st_mode)) return read_secret(path);
    static std::mutex mutex;
    static std::map<std::pair<dev_t, ino_t>, std::string> drained;
    const std::lock_guard lock(mutex);
    const std::pair pipe{status.st_dev, status.st_ino};
    const bool was_read = drained.contains(pipe);
    Result<std::string> bytes = read_secret(path, was_read ? O_NONBLOCK : 0);
    if (!bytes) return bytes;
    if (!was_read || !bytes->empty()) drained[pipe] = *bytes;
    return drained.at(pipe);
}

}  // namespace

Result<wire::KeyFile> read_key_file(const std::string& path) {
    const Result<std::string> bytes = read_secret_or_pipe(path);
    if (!bytes) return bytes.error();
    Result<wire::KeyFile> file = wire::parse_key_file(*bytes);
    if (!file) return unusable(path, file.error().message);
    const std::string again = " do not belong together; copy the file again, as kvctl wrote it";
    if (zmq::public_key_of(file->secret_key) != file->public_key)
        return unusable(path, "public-key and secret-key" + again);
    if (file->is_of_node() && zmq::public_key_of(file->server_secret_key) != file->server_key)
        return unusable(path, "server-key and server-secret-key" + again);
    return file;
}

// A power cut may leave half a key file, which is refused when it is read.
Result<void> write_new_file(const std::string& path, std::string_view text, unsigned mode) {
    const Descriptor file(open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode));
    if (file.fd() < 0 && errno == EEXIST)
        return Error{Code::in_use,
                     path + " exists, and is not overwritten; move it away, or choose another --dir"};
    if (file.fd() < 0 || fchmod(file.fd(), mode) != 0 || !write_and_sync(file.fd(), text)) {
        Error error{Code::io, "cannot write " + path + ": " + system_reason()};
        if (file.fd() >= 0) unlink(path.c_str());
        return error;
    }
    const std::filesystem::path parent = std::filesystem::path(path).parent_path();
    const Descriptor directory(
        open(parent.empty() ? "." : parent.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    if (directory.fd() >= 0) fsync(directory.fd());
    return {};
}

Result<void> write_key_file(const std::string& path, const wire::KeyFile& file) {
    return write_new_file(path, text_of(file), S_IRUSR | S_IWUSR);
}

wire::KeyFile make_key_file(const std::string& name, const wire::KeyFile& cluster) {
    zmq::KeyPair own = zmq::make_key_pair();
    return {.name = name,
            .public_key = std::move(own.public_key),
            .secret_key = std::move(own.secret_key),
            .server_key = cluster.server_key,
            .next_server_key = cluster.next_server_key,
            .endpoints = cluster.endpoints};
}

ClusterKeys make_cluster_keys(const std::vector<std::string>& names,
                              const std::vector<std::string>& endpoints) {
    const zmq::KeyPair cluster = zmq::make_key_pair();
    ClusterKeys keys{
        .nodes = {},
        .root = make_key_file(std::string(root_role),
                              {.name = {}, .server_key = cluster.public_key, .endpoints = endpoints})};
    std::vector<NamedKey> all;
    for (const std::string& name : names) {
        keys.nodes.push_back(make_key_file(name, keys.root));
        all.push_back({name, keys.nodes.back().public_key});
    }
    for (wire::KeyFile& node : keys.nodes) {
        node.server_secret_key = cluster.secret_key;
        node.nodes = all;
        node.root_key = keys.root.public_key;
    }
    return keys;
}

}  // namespace kvbus::client
