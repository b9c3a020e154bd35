#include "launcher/processes/supervisor.h"

#include <array>
#include <cstddef>
#include <cstring>
#include <utility>

#include <poll.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <systemd/sd-daemon.h>

#include "base/log.h"
#include "process/exit_removed.h"

namespace kvbus::launcher {
namespace {

// The kernel chooses an abstract name, and tells who sent each datagram. Returns the name for NOTIFY_SOCKET.
Result<std::string> bind_notifications(const Descriptor& socket) {
    const int on = 1;
    sockaddr_un address{.sun_family = AF_UNIX};
    auto* const any = reinterpret_cast<sockaddr*>(&address);
    socklen_t size = sizeof address;
    if (!socket || setsockopt(socket.fd(), SOL_SOCKET, SO_PASSCRED, &on, sizeof on) != 0 ||
        bind(socket.fd(), any, sizeof address.sun_family) != 0 || getsockname(socket.fd(), any, &size) != 0)
        return system_failure("create a Unix socket");
    return "@" + std::string(address.sun_path + 1, size - offsetof(sockaddr_un, sun_path) - 1);
}

struct Notification {
    pid_t sender = 0;
    std::string text;
};

std::optional<Notification> receive_notification(int fd) {
    std::array<char, 1024> text{};
    alignas(cmsghdr) std::array<char, CMSG_SPACE(sizeof(ucred))> control{};
    iovec part{text.data(), text.size()};
    msghdr message{
        .msg_iov = &part, .msg_iovlen = 1, .msg_control = control.data(), .msg_controllen = control.size()};
    const ssize_t size = recvmsg(fd, &message, 0);
    if (size < 0) return std::nullopt;
    ucred sender{};
    if (const cmsghdr* header = CMSG_FIRSTHDR(&message);
        header != nullptr && header->cmsg_type == SCM_CREDENTIALS)
        std::memcpy(&sender, CMSG_DATA(header), sizeof sender);
    return Notification{sender.pid, std::string(text.data(), static_cast<std::size_t>(size))};
}

std::string ending_of(int status) {
    return WIFSIGNALED(status) ? "was killed by signal " + std::to_string(WTERMSIG(status))
                               : "has exited with status " + std::to_string(WEXITSTATUS(status));
}

}  // namespace

Result<void> Supervisor::start(std::vector<std::string> node_flags, std::vector<std::string> gateway_flags) {
    notifications_ = Descriptor(socket(AF_UNIX, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
    const Result<std::string> name = bind_notifications(notifications_);
    if (!name) return name.error();
    const Result<Child> node = Child::start("kvd", std::move(node_flags), {*name});
    if (!node) return node.error();
    const Result<Child> gateway = Child::start("kvetcd", std::move(gateway_flags), {*name});
    if (!gateway) return gateway.error();
    node_ = {.child = *node, .is_running = true};
    gateway_ = {.child = *gateway, .is_running = true};
    return {};
}

int Supervisor::run(const std::function<void()>& on_node_ended) {
    while (node_.is_running || gateway_.is_running) {
        std::array polled{pollfd{signals_.fd(), POLLIN, 0}, pollfd{notifications_.fd(), POLLIN, 0}};
        poll(polled.data(), polled.size(), -1);
        const bool had_node = node_.is_running;
        take_signals();
        take_notifications();
        if (had_node && !node_.is_running) on_node_ended();
        if (is_stopping_) stop_next();
    }
    return failure_;
}

void Supervisor::take_signals() {
    for (signalfd_siginfo signal{}; read(signals_.fd(), &signal, sizeof signal) == sizeof signal;) {
        if (signal.ssi_signo == SIGCHLD) {
            reap();
        } else if (signal.ssi_signo == SIGHUP) {
            for (const Part* part : {&node_, &gateway_})
                if (part->is_running && part->is_ready) kill(part->child.pid, SIGHUP);
        } else if (!std::exchange(is_stopping_, true)) {
            sd_notify(0, "STOPPING=1");
        }
    }
}

// As PID 1 this process also inherits the orphans of health checks.
void Supervisor::reap() {
    int status = 0;
    for (pid_t pid = 0; (pid = waitpid(-1, &status, WNOHANG)) > 0;) {
        if (pid != node_.child.pid && pid != gateway_.child.pid) continue;
        Part& part = pid == node_.child.pid ? node_ : gateway_;
        part.is_running = false;
        // A program that has only just started has no handler for SIGINT yet.
        const bool has_obeyed =
            part.is_told_to_stop && (status == 0 || (WIFSIGNALED(status) && WTERMSIG(status) == SIGINT));
        const bool was_removed = &part == &node_ && status == W_EXITCODE(exit_removed, 0);
        if (!has_obeyed && !was_removed && failure_ == 0) {
            log_error(part.child.name + " " + ending_of(status) + ", so this member stops");
            failure_ = status == 0 ? W_EXITCODE(1, 0) : status;
        }
        is_stopping_ = true;
    }
}

void Supervisor::stop_next() {
    Part& part = gateway_.is_running ? gateway_ : node_;
    if (!part.is_running) return;
    // Without its node, kvetcd can finish no call, and clients should move on at once.
    if (&part == &gateway_ && !node_.is_running && failure_ != 0) kill(part.child.pid, SIGKILL);
    if (!std::exchange(part.is_told_to_stop, true)) kill(part.child.pid, SIGINT);
}

void Supervisor::take_notifications() {
    while (const auto notification = receive_notification(notifications_.fd())) {
        const bool is_of_node = notification->sender == node_.child.pid;
        if (!is_of_node && notification->sender != gateway_.child.pid) continue;
        if (notification->text == "READY=1") note_ready(is_of_node ? node_ : gateway_);
        if (notification->text.starts_with("STATUS=")) sd_notify(0, notification->text.c_str());
    }
}

// Scripts and test frameworks wait for these words of etcd.
void Supervisor::note_ready(Part& part) {
    part.is_ready = true;
    if (!node_.is_ready || !gateway_.is_ready || is_stopping_) return;
    log_info("ready to serve client requests");
    sd_notify(0, "READY=1");
}

void exit_as(int wait_status) {
    constexpr int killed = 128;  // a shell's convention; PID 1 cannot signal itself
    finish_log();
    if (!WIFSIGNALED(wait_status)) _exit(WEXITSTATUS(wait_status));
    kill(getpid(), SIGKILL);
    _exit(killed + WTERMSIG(wait_status));
}

}  // namespace kvbus::launcher
