// The way to a socket of another member in MemberForm::socket_dir, where the parent process carries all peer
// traffic. Any thread.
#pragma once

#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/hash.h"
#include "wire/socket_directory.h"
#include "wire/tcp_url.h"

namespace kvbus::bus {

class TunnelRoute {
  public:
    TunnelRoute(wire::SocketDirectory sockets, std::string_view socket, const wire::TcpUrl& member)
        : sockets_(std::move(sockets)), name_(std::string(socket) + " " + text_of(member)) {}

    [[nodiscard]] std::string url() const {
        return sockets_.url_of("to-" + std::to_string(hash_bytes(name_)));
    }

    // Asks the parent to listen at url(). The request may be lost, so repeat it while connecting fails.
    void request() const {
        sockaddr_un parent{.sun_family = AF_UNIX};
        sockets_.path_of("tunnel").copy(parent.sun_path, wire::socket_path_bytes_max);
        const int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
        if (fd < 0) return;
        sendto(fd, name_.data(), name_.size(), 0, reinterpret_cast<const sockaddr*>(&parent), sizeof parent);
        close(fd);
    }

  private:
    wire::SocketDirectory sockets_;
    std::string name_;
};

}  // namespace kvbus::bus
