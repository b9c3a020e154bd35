#include "base/resolver.h"

#include <algorithm>
#include <array>
#include <atomic>
#include <cerrno>
#include <chrono>
#include <mutex>
#include <system_error>
#include <utility>

#include <arpa/inet.h>
#include <netdb.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/background.h"
#include "base/wake.h"

namespace kvbus {
namespace {

using namespace std::chrono_literals;

constexpr Duration retry_delay_min = 30s;  // After this time, a second look-up starts beside a hanging one.
// Connect timeouts of the two passes over a host's addresses. The second is for a distant host.
constexpr std::array<std::chrono::milliseconds, 2> connecting_times{300ms, 3s};

using Addresses = std::unique_ptr<addrinfo, void (*)(addrinfo*)>;

bool is_listened_at(const addrinfo& address, std::chrono::milliseconds connecting_max) {
    const int fd = socket(address.ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd < 0) return false;
    int error = connect(fd, address.ai_addr, address.ai_addrlen) == 0 ? 0 : errno;
    pollfd connecting{fd, POLLOUT, 0};
    if (error == EINPROGRESS && poll(&connecting, 1, static_cast<int>(connecting_max.count())) == 1) {
        socklen_t size = sizeof error;
        getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &size);
    }
    close(fd);
    return error == 0;
}

// Prefers an address that accepts connections, and otherwise IPv4, on which "0.0.0.0" and "*" listen.
const addrinfo* best_of(const addrinfo* addresses) {
    if (addresses->ai_next == nullptr) return addresses;
    const addrinfo* ipv4 = nullptr;
    for (const auto connecting_max : connecting_times) {
        for (const auto* each = addresses; each != nullptr; each = each->ai_next) {
            if (is_listened_at(*each, connecting_max)) return each;
            if (ipv4 == nullptr && each->ai_family == AF_INET) ipv4 = each;
        }
    }
    return ipv4 != nullptr ? ipv4 : addresses;
}

std::string text_of(const addrinfo& address) {
    std::array<char, NI_MAXHOST> text{};
    const int result = getnameinfo(address.ai_addr, address.ai_addrlen, text.data(), text.size(), nullptr, 0,
                                   NI_NUMERICHOST);
    return result == 0 ? text.data() : "";
}

LookUp look_up_now(std::string host, std::uint16_t port) {
    addrinfo hints{};
    hints.ai_family = AF_UNSPEC;
    hints.ai_socktype = SOCK_STREAM;
    hints.ai_flags = AI_NUMERICSERV;
    addrinfo* found = nullptr;
    const int result = getaddrinfo(host.c_str(), std::to_string(port).c_str(), &hints, &found);
    const Addresses addresses(found, freeaddrinfo);
    LookUp answer{std::move(host), port, {}, {}};
    if (result == 0) answer.address = text_of(*best_of(addresses.get()));
    if (result == EAI_SYSTEM) {
        answer.failure = std::generic_category().message(errno);
    } else if (answer.address.empty()) {
        answer.failure = gai_strerror(result);
    }
    return answer;
}

}  // namespace

// Outlives the resolver for as long as a look-up is in flight.
struct Resolver::Shared {
    std::mutex mutex;
    std::vector<LookUp> done;
    std::atomic<bool> any_done = false;
    Wake wake;

    void add(LookUp answer) {
        {
            const std::lock_guard lock(mutex);
            done.push_back(std::move(answer));
            any_done = true;
        }
        wake.wake();
    }
};

Resolver::Resolver() : shared_(std::make_shared<Shared>()) {}
Resolver::~Resolver() = default;

void Resolver::look_up(const std::string& host, std::uint16_t port, Instant now) {
    const auto in_flight = std::ranges::find_if(
        in_flight_, [&](const InFlight& each) { return each.host == host && each.port == port; });
    if (in_flight != in_flight_.end() && now - in_flight->since < in_flight->retry_delay) return;

    try {
        run_in_background([shared = shared_, host, port] { shared->add(look_up_now(host, port)); });
        if (in_flight == in_flight_.end()) {
            in_flight_.push_back({host, port, now, retry_delay_min});
        } else {
            in_flight->since = now;
            in_flight->retry_delay *= 2;
        }
    } catch (const std::system_error& error) {
        shared_->add({host, port, {}, std::string("no thread to look it up: ") + error.what()});
    }
}

int Resolver::fd() const {
    return shared_->wake.fd();
}

std::vector<LookUp> Resolver::take() {
    if (!shared_->any_done) return {};
    shared_->wake.clear();
    std::vector<LookUp> done;
    {
        const std::lock_guard lock(shared_->mutex);
        done = std::exchange(shared_->done, {});
        shared_->any_done = false;
    }
    std::erase_if(in_flight_, [&](const InFlight& each) {
        return std::ranges::any_of(
            done, [&](const LookUp& answer) { return answer.host == each.host && answer.port == each.port; });
    });
    return done;
}

bool is_address(const std::string& host) {
    addrinfo hints{};
    hints.ai_flags = AI_NUMERICHOST;
    addrinfo* found = nullptr;
    const bool is = getaddrinfo(host.c_str(), nullptr, &hints, &found) == 0;
    if (is) freeaddrinfo(found);
    return is;
}

}  // namespace kvbus
