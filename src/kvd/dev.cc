#include "kvd/dev.h"

#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <optional>
#include <string>
#include <system_error>
#include <vector>

#include <poll.h>
#include <signal.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include <kvbus/client.h>

#include "base/clock.h"
#include "base/own_program.h"
#include "base/write_within.h"
#include "client/key_files.h"
#include "kvd/exit_status.h"
#include "process/spawn.h"
#include "storage/mark.h"

namespace kvbus::kvd {
namespace {

constexpr const char* gateway_user = "kvetcd";
constexpr Duration restart_delay = std::chrono::seconds{3};
constexpr Duration start_max = std::chrono::seconds{10};  // who ends later by itself has not refused to start

// Whoever reads it may have stopped to, and nodes are started again, and ended, all the same.
void tell(const std::string& text) {
    write_within(STDOUT_FILENO, text, std::chrono::seconds{1});
}
void fail(const std::string& text) {
    write_within(STDERR_FILENO, "kvd dev: " + text + "\n", last_words_max);
}

std::string restart_seconds() {
    return std::to_string(to_milliseconds(restart_delay) / 1000) + " s";
}

struct Child {
    std::string name;
    std::filesystem::path data_dir;
    std::vector<std::string> arguments;
    pid_t pid = 0;  // 0: not running
    Instant start_at{};
    Instant started{};
};

std::string url(int port) {
    return "tcp://127.0.0.1:" + std::to_string(port);
}

std::string etcd_address(const DevOptions& options, int node) {
    return "127.0.0.1:" + std::to_string(options.base_port + 10 * node + 3);
}

std::string key_path(const std::filesystem::path& data_dir, const std::string& name) {
    return std::filesystem::absolute(data_dir / (name + ".key"));
}

// Root's comes last: with it there, all are.
Result<void> write_keys(const DevOptions& options, const std::filesystem::path& data_dir) {
    std::error_code ignored;
    if (std::filesystem::exists(key_path(data_dir, "root"), ignored)) return {};
    std::vector<std::string> names, endpoints;
    for (int i = 0; i < options.nodes; ++i) {
        names.push_back("n" + std::to_string(i + 1));
        endpoints.push_back(url(options.base_port + 10 * i));
    }
    client::ClusterKeys keys = client::make_cluster_keys(names, endpoints);
    keys.nodes.push_back(keys.root);
    for (const wire::KeyFile& file : keys.nodes)
        if (Result<void> written = client::write_key_file(key_path(data_dir, file.name), file); !written)
            return written;
    return {};
}

// The user of etcd's API. The nodes have been started, and the client waits for their leader.
Result<void> add_gateway_user(const std::filesystem::path& data_dir) {
    const std::string name = gateway_user;
    const auto root = client::read_key_file(key_path(data_dir, "root"));
    if (!root) return root.error();
    const wire::KeyFile file = client::make_key_file(name, *root);
    Client client({.timeout = std::chrono::seconds{30}, .keys = key_path(data_dir, "root")});
    for (const AuthChange& change :
         {AuthChange{.kind = AuthChangeKind::add_user, .name = name, .public_key = file.public_key},
          AuthChange{.kind = AuthChangeKind::grant_role, .name = name, .role = std::string(gateway_role)}}) {
        if (const auto changed = client.change_auth(change); !changed) return changed.error();
    }
    return client::write_key_file(key_path(data_dir, name), file);
}

std::string http_address(int first_port) {
    return "127.0.0.1:" + std::to_string(first_port + 2);
}

std::vector<Child> plan(const DevOptions& options, const std::filesystem::path& data_dir) {
    std::string cluster;
    for (int i = 0; i < options.nodes; ++i) {
        cluster += (i == 0 ? "n" : ",n") + std::to_string(i + 1) + "=" + url(options.base_port + 10 * i + 1);
    }
    std::vector<Child> children;
    for (int i = 0; i < options.nodes; ++i) {
        const auto port = options.base_port + 10 * i;
        const auto name = "n" + std::to_string(i + 1);
        children.push_back(
            {name,
             data_dir / name,
             {"kvd", "--name", name, "--data-dir", data_dir / name, "--listen-client", url(port),
              "--listen-peer", url(port + 1), "--initial-cluster", cluster, "--log-level", "warn"}});
        if (options.has_keys) children.back().arguments.push_back("--keys=" + key_path(data_dir, name));
        if (options.has_http) children.back().arguments.push_back("--listen-http=" + http_address(port));
        if (!options.has_etcd) continue;
        const std::string etcd_url = "http://" + etcd_address(options, i);
        std::vector<std::string>& arguments = children.back().arguments;
        arguments.insert(arguments.end(), {"--serve-etcd", "--listen-client-urls=" + etcd_url});
        if (options.has_keys) arguments.push_back("--gateway-key=" + key_path(data_dir, gateway_user));
    }
    return children;
}

void start(Child& child) {
    std::vector<std::string> command = through_own_loader({own_program()});
    command.insert(command.end(), child.arguments.begin() + 1, child.arguments.end());
    child.started = monotonic_now();
    child.pid = spawn(command, {.program = command.front(),
                                .new_process_group = true,  // Ctrl-C reaches only this process.
                                .death_signal = SIGTERM,
                                .unblocks_signals = true,
                                .exec_failure_status = exit_error});
}

void introduce_etcd(const std::vector<Child>& children, const DevOptions& options) {
    std::string endpoints, text;
    for (std::size_t i = 0; i < children.size(); ++i) {
        const std::string address = etcd_address(options, static_cast<int>(i));
        endpoints += (i == 0 ? "" : ",") + address;
        text += "  " + children[i].name + "  http://" + address + "  pid " + std::to_string(children[i].pid) +
                "\n";
    }
    tell("For etcd's clients:\n" + text + "Try:   export ETCDCTL_ENDPOINTS=" + endpoints + "\n" +
         (options.has_keys ? "       kvctl user passwd root && etcdctl --user root" : "       etcdctl") +
         " put greeting hello\n");
}

void introduce(const std::vector<Child>& children, const DevOptions& options,
               const std::filesystem::path& data_dir) {
    std::string text = "A cluster of " + std::to_string(options.nodes) + ", data in " + data_dir.native() +
                       (options.data_dir.empty() ? " (removed at the end)" : "") + ":\n";
    std::string endpoints;
    for (std::size_t i = 0; i < children.size(); ++i) {
        const int port = options.base_port + 10 * static_cast<int>(i);
        const auto client_url = url(port);
        endpoints += (i == 0 ? "" : ",") + client_url;
        text += "  " + children[i].name + "  " + client_url + "  pid " + std::to_string(children[i].pid) +
                (options.has_http ? "  http://" + http_address(port) + "/" : "") + "\n";
    }
    if (options.has_keys) endpoints += " KVCTL_KEYS=" + key_path(data_dir, "root");
    tell(text + "Try:   export KVCTL_ENDPOINTS=" + endpoints +
         "\n"
         "       kvctl put greeting hello && kvctl get greeting && kvctl endpoint status --cluster -w table\n"
         "Kill a member with kill -9: the others go on, and it comes back after " +
         restart_seconds() + ". Ctrl-C ends it all.\n");
}

bool was_removed(const Child& child) {
    const auto mark = storage::read_mark(child.data_dir, storage::Mark::removed);
    return mark.ok() && *mark;
}

// False: the node refused to start, and there is no point in going on.
bool reap(std::vector<Child>& children, Instant now) {
    int status = 0;
    for (pid_t pid = waitpid(-1, &status, WNOHANG); pid > 0; pid = waitpid(-1, &status, WNOHANG)) {
        for (auto& child : children) {
            if (child.pid != pid) continue;
            child.pid = 0;
            child.start_at = now + restart_delay;
            if (WIFEXITED(status) && was_removed(child)) {
                tell(child.name + " was removed from the cluster, and stays away\n");
                child.start_at = never;
                continue;
            }
            if (WIFEXITED(status) && now - child.started < start_max) {
                fail(child.name + " ended with status " + std::to_string(WEXITSTATUS(status)) +
                     "; if its port is taken, choose others with --base-port");
                return false;
            }
            tell(child.name +
                 (WIFEXITED(status) ? " ended with status " + std::to_string(WEXITSTATUS(status))
                                    : " was killed by signal " + std::to_string(WTERMSIG(status))) +
                 "; starting it again in " + restart_seconds() + "\n");
        }
    }
    return true;
}

void stop(std::vector<Child>& children) {
    for (const auto& child : children) {
        if (child.pid > 0) kill(child.pid, SIGTERM);
    }
    for (const auto& child : children) {
        if (child.pid > 0) waitpid(child.pid, nullptr, 0);
    }
}

// A node with keys serves etcd's API only with the key of a user, so a new cluster first runs without the
// API.
Result<void> prepare_gateway_key(DevOptions options, const std::filesystem::path& data_dir) {
    std::error_code ignored;
    const bool needs_key = options.has_keys && options.has_etcd;
    if (!needs_key || std::filesystem::exists(key_path(data_dir, gateway_user), ignored)) return {};
    options.has_etcd = false;
    std::vector<Child> children = plan(options, data_dir);
    for (Child& child : children)
        start(child);
    Result<void> added = add_gateway_user(data_dir);
    stop(children);
    return added;
}

int supervise(std::vector<Child>& children, int signals) {
    for (;;) {
        const auto now = monotonic_now();
        bool all_run = true;
        for (auto& child : children) {
            if (child.pid == 0 && child.start_at <= now) {
                start(child);
                if (child.start_at != Instant{})
                    tell(child.name + " runs again, pid " + std::to_string(child.pid) + "\n");
            }
            all_run = all_run && (child.pid > 0 || child.start_at == never);
        }
        pollfd waited{.fd = signals, .events = POLLIN, .revents = 0};
        poll(&waited, 1, all_run ? -1 : 100);
        signalfd_siginfo info{};
        while (read(signals, &info, sizeof info) == sizeof info) {
            if (info.ssi_signo != SIGCHLD) return exit_ok;
        }
        if (!reap(children, monotonic_now())) return exit_error;
    }
}

int run_cluster(const DevOptions& options, const std::filesystem::path& data_dir, int signals) {
    if (const Result<void> prepared = prepare_gateway_key(options, data_dir); !prepared) {
        fail(prepared.error().message);
        return exit_error;
    }
    auto children = plan(options, data_dir);
    for (auto& child : children)
        start(child);
    introduce(children, options, data_dir);
    if (options.has_etcd) introduce_etcd(children, options);
    const int status = supervise(children, signals);
    stop(children);
    return status;
}

std::optional<std::filesystem::path> make_data_dir(const DevOptions& options) {
    std::error_code error;
    if (!options.data_dir.empty()) {
        std::filesystem::create_directories(options.data_dir, error);
        if (!error) return options.data_dir;
        fail("--data-dir: cannot create " + options.data_dir + ": " + error.message());
        return std::nullopt;
    }
    auto path = (std::filesystem::temp_directory_path(error) / "kvbus-dev-XXXXXX").string();
    if (mkdtemp(path.data()) != nullptr) return path;
    fail("cannot create " + path + ": " + std::generic_category().message(errno));
    return std::nullopt;
}

}  // namespace

int run_dev(const DevOptions& options) {
    const auto data_dir = make_data_dir(options);
    if (!data_dir) return exit_error;
    if (const Result<void> written = options.has_keys ? write_keys(options, *data_dir) : Result<void>{};
        !written) {
        fail(written.error().message);
        return exit_error;
    }

    sigset_t handled;
    sigemptyset(&handled);
    for (const int signal : {SIGINT, SIGTERM, SIGHUP, SIGCHLD})
        sigaddset(&handled, signal);
    sigprocmask(SIG_BLOCK, &handled, nullptr);
    const int signals = signalfd(-1, &handled, SFD_NONBLOCK | SFD_CLOEXEC);

    const int status = run_cluster(options, *data_dir, signals);
    close(signals);
    if (options.data_dir.empty()) {
        std::error_code ignored;
        std::filesystem::remove_all(*data_dir, ignored);
    }
    return status;
}

}  // namespace kvbus::kvd
