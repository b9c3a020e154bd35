#include "system/harness/ports.h"

#include <cstddef>
#include <cstring>
#include <utility>

#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/un.h>

#include "base/random.h"
#include "system/harness/wait.h"

namespace kvbus::harness {
namespace {

constexpr std::uint16_t lowest = 10'000;
constexpr std::uint16_t highest = 32'000;  // the kernel's own range begins at 32768

// A name in the abstract namespace belongs to one process at a time and goes with it. Invalid: somebody has
// it.
Descriptor reserve(std::uint16_t port) {
    Descriptor fd(socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
    if (!fd) fail_with_errno("open a socket");
    const auto name = "kvbus-test-port-" + std::to_string(port);
    sockaddr_un address{};
    address.sun_family = AF_UNIX;
    std::memcpy(address.sun_path + 1, name.data(), name.size());
    const auto size = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + 1 + name.size());
    if (bind(fd.fd(), reinterpret_cast<const sockaddr*>(&address), size) == 0) return fd;
    return Descriptor();
}

bool is_free(std::uint16_t port) {
    Descriptor fd(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
    if (!fd) fail_with_errno("open a socket");
    const int yes = 1;
    setsockopt(fd.fd(), SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes);
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    address.sin_port = htons(port);
    return bind(fd.fd(), reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0;
}

}  // namespace

Port::Port() : Port(std::move(reserve_ports({0}).front())) {}

Port::Port(std::uint16_t number) : number_(number), reservation_(reserve(number)) {
    if (!reservation_) throw Failure("port " + std::to_string(number) + " is another test's");
}

std::vector<Port> reserve_ports(const std::vector<std::uint16_t>& distances) {
    Random random(random_seed());
    for (int attempt = 0; attempt < 1000; ++attempt) {
        const auto first = random.between(lowest, highest - distances.back());
        std::vector<Port> ports;
        for (const auto distance : distances) {
            const auto number = static_cast<std::uint16_t>(first + distance);
            Descriptor reservation = reserve(number);
            if (!reservation) break;
            ports.push_back(Port(number, std::move(reservation)));
            if (!is_free(number)) break;
            if (ports.size() == distances.size()) return ports;
        }
    }
    throw Failure("no free ports between 10000 and 32000");
}

}  // namespace kvbus::harness
