#include "kvbench/local_cluster.h"

#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <utility>

#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/own_program.h"
#include "process/spawn.h"

namespace kvbus::bench {
namespace {

std::string node_name(std::size_t node) {
    return "n" + std::to_string(node + 1);
}

bool port_is_free(std::size_t port) {
    const int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    const int yes = 1;
    setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes);
    const sockaddr_in address{.sin_family = AF_INET,
                              .sin_port = htons(static_cast<std::uint16_t>(port)),
                              .sin_addr = {htonl(INADDR_LOOPBACK)}};
    const bool bound = bind(fd, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0;
    close(fd);
    return bound;
}

}  // namespace

LocalCluster::LocalCluster(std::string kvd, std::uint16_t base_port)
    : kvd_(std::move(kvd)), base_port_(base_port) {
    if (kvd_.empty()) kvd_ = own_program().replace_filename("kvd");
}

LocalCluster::~LocalCluster() {
    for (std::size_t node = 0; node < size; ++node)
        kill_and_reap(node);
    std::error_code ignored;
    if (!directory_.empty()) std::filesystem::remove_all(directory_, ignored);
}

Result<void> LocalCluster::start() {
    if (access(kvd_.c_str(), X_OK) != 0)
        return Error{Code::invalid_argument, "cannot run " + kvd_ + "; give the path of kvd with --kvd"};
    for (std::size_t port = base_port_; port < base_port_ + 2 * size; ++port)
        if (!port_is_free(port))
            return Error{Code::in_use,
                         "port " + std::to_string(port) + " is in use; choose another --base-port"};

    // Not /tmp, which many systems keep in memory, where a sync costs nothing.
    const char* const chosen = std::getenv("TMPDIR");
    std::string path =
        std::string(chosen != nullptr && *chosen != '\0' ? chosen : "/var/tmp") + "/kvbench-XXXXXX";
    if (mkdtemp(path.data()) == nullptr)
        return Error{Code::io, "cannot create a temporary directory; set TMPDIR to a writable one"};
    directory_ = path;
    for (std::size_t node = 0; node < size; ++node)
        if (auto started = restart(node); !started.ok()) return started;
    return {};
}

void LocalCluster::signal(std::size_t node, int number) const {
    if (pids_[node] > 0) kill(pids_[node], number);
}

void LocalCluster::kill_and_reap(std::size_t node) {
    signal(node, SIGKILL);
    if (pids_[node] > 0) waitpid(std::exchange(pids_[node], 0), nullptr, 0);
}

Result<void> LocalCluster::restart(std::size_t node) {
    kill_and_reap(node);
    const std::vector<std::string> words = through_own_loader(command(node));
    // The KVD_ variables of this shell may name a real cluster.
    const pid_t pid = spawn(words, {.program = words.front(),
                                    .environment = environment_without({"KVD_"}),
                                    .log_path = log_path(node),
                                    .new_process_group = true,  // Ctrl-C reaches only kvbench.
                                    .death_signal = SIGKILL,
                                    .exec_failure_status = EXIT_FAILURE});
    if (pid < 0) return Error{Code::io, "cannot start " + words.front() + ": " + std::strerror(errno)};
    pids_[node] = pid;
    return {};
}

Result<void> LocalCluster::check_running() {
    for (std::size_t node = 0; node < size; ++node) {
        if (pids_[node] > 0 && waitpid(pids_[node], nullptr, WNOHANG) == 0) continue;
        pids_[node] = 0;
        std::ifstream log{log_path(node)};
        std::string last = "its log is empty; does --kvd name a kvd?";
        for (std::string line; std::getline(log, line);)
            last = line;
        return Error{Code::unavailable, "node " + node_name(node) + " has ended: " + last};
    }
    return {};
}

std::vector<std::string> LocalCluster::urls() const {
    return {url(0), url(1), url(2)};
}

std::string LocalCluster::url(std::size_t port_offset) const {
    return "tcp://127.0.0.1:" + std::to_string(base_port_ + port_offset);
}

std::string LocalCluster::log_path(std::size_t node) const {
    return directory_ + "/" + node_name(node) + ".log";
}

std::vector<std::string> LocalCluster::command(std::size_t node) const {
    std::string members;
    for (std::size_t peer = 0; peer < size; ++peer)
        members += (peer == 0 ? "" : ",") + node_name(peer) + "=" + url(size + peer);
    return {kvd_,
            "--name=" + node_name(node),
            "--data-dir=" + directory_ + "/" + node_name(node),
            "--listen-client=" + url(node),
            "--listen-peer=" + url(size + node),
            "--initial-cluster=" + members};
}

}  // namespace kvbus::bench
