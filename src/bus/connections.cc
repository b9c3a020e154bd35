#include "bus/connections.h"

#include <array>
#include <cstddef>
#include <optional>
#include <utility>

#include <fmt/format.h>
#include <linux/tcp.h>
#include <netdb.h>
#include <netinet/in.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

namespace kvbus::bus {
namespace {

constexpr std::size_t checks_max = 512;  // Each check is a system call.

// Returns the bytes received on the connection, if the kernel reports them.
std::optional<std::uint64_t> received_by(int descriptor) {
    tcp_info info{};
    socklen_t size = sizeof info;
    if (getsockopt(descriptor, IPPROTO_TCP, TCP_INFO, &info, &size) != 0) return std::nullopt;
    if (size < offsetof(tcp_info, tcpi_bytes_received) + sizeof info.tcpi_bytes_received) return std::nullopt;
    return info.tcpi_bytes_received;
}

// Returns the received bytes that still wait in the kernel.
std::uint64_t unread_at(int descriptor) {
    int bytes = 0;
    return ioctl(descriptor, FIONREAD, &bytes) == 0 ? static_cast<std::uint64_t>(bytes) : 0;
}

// libzmq then closes the socket with a reset, without which the sender would wait for the TCP window.
void end(int descriptor) {
    const linger none{.l_onoff = 1, .l_linger = 0};
    setsockopt(descriptor, SOL_SOCKET, SO_LINGER, &none, sizeof none);
    shutdown(descriptor, SHUT_RDWR);
}

void log_refusal(LogGate& gate, Instant now, std::string_view port, std::string_view refused,
                 std::string_view reason) {
    if (const auto held_back = gate.pass(now))
        log_debug(fmt::format("the {} port refused a {}: {} ({} more since the last such line)", port,
                              refused, reason, *held_back));
}

}  // namespace

void Connections::update(Instant now) {
    using Kind = zmq::Event::Kind;
    while (const auto event = socket_.next_event()) {
        const auto at = static_cast<std::size_t>(event->descriptor);
        if (event->kind == Kind::accepted) {
            ++counts_.accepted;
            ++handshakes_pending_;
            if (at >= by_descriptor_.size()) by_descriptor_.resize(at + 1);
            if (by_descriptor_[at].is_open) descriptors_.erase(by_descriptor_[at].id);
            by_descriptor_[at] = {
                .is_open = true, .id = static_cast<std::uint32_t>(counts_.accepted), .began = now};
            descriptors_[by_descriptor_[at].id] = event->descriptor;
        } else if (event->kind == Kind::established) {
            ++counts_.established;
            if (handshakes_pending_ > 0) --handshakes_pending_;
        } else if (event->kind == Kind::ended && at < by_descriptor_.size() && by_descriptor_[at].is_open) {
            ended(now, by_descriptor_[at]);
        }
    }
}

// libzmq does not say which connection completed a handshake. One that ends without a message while a
// handshake is pending is taken for the pending one.
void Connections::ended(Instant now, Connection& connection) {
    const bool had_message = connection.was_heard || connection.received_at_heard > 0;
    descriptors_.erase(connection.id);
    connection = {};
    if (had_message || handshakes_pending_ == 0) return;
    --handshakes_pending_;
    has_refused_handshake_ = true;
    log_refusal(handshakes_gate_, now, port_, "connection", "no ZMTP 3 handshake of a matching socket type");
}

void Connections::log_refused_frame(Instant now, std::string_view reason) {
    log_refusal(frames_gate_, now, port_, "frame", reason);
}

std::uint32_t Connections::heard(int descriptor, std::string_view key, std::size_t bytes) {
    const auto at = static_cast<std::size_t>(descriptor);
    if (at >= by_descriptor_.size()) return 0;
    Connection& connection = by_descriptor_[at];
    connection.was_heard = true;
    connection.bytes_in += bytes;
    if (connection.key != key) connection.key = key;
    return connection.id;
}

std::vector<node::OpenConnection> Connections::list() const {
    std::vector<node::OpenConnection> all;
    for (const Connection& each : by_descriptor_)
        if (each.is_open) all.push_back({each.id, each.began, each.key, each.bytes_in});
    return all;
}

std::string Connections::address_of(std::uint32_t id) const {
    sockaddr_storage address{};
    socklen_t size = sizeof address;
    auto* const any = reinterpret_cast<sockaddr*>(&address);
    std::array<char, NI_MAXHOST> host{};
    std::array<char, NI_MAXSERV> port{};
    if (!descriptors_.contains(id) || getpeername(descriptors_.at(id), any, &size) != 0 ||
        getnameinfo(any, size, host.data(), host.size(), port.data(), port.size(),
                    NI_NUMERICHOST | NI_NUMERICSERV) != 0)
        return {};
    std::string_view name = host.data();
    if (name.starts_with("::ffff:") && name.find('.') != std::string_view::npos) name.remove_prefix(7);
    return name.find(':') == std::string_view::npos ? fmt::format("{}:{}", name, port.data())
                                                    : fmt::format("[{}]:{}", name, port.data());
}

bool Connections::close(Instant now, std::uint32_t id) {
    update(now);  // The descriptor may belong to another connection by now.
    if (descriptors_.contains(id)) end(descriptors_.at(id));
    return descriptors_.contains(id);
}

void Connections::note_lost_reply(std::uint32_t id) {
    if (const auto open = descriptors_.find(id); open != descriptors_.end())
        by_descriptor_[static_cast<std::size_t>(open->second)].has_lost_reply = true;
}

// An unknown connection may have lost any reply.
bool Connections::take_lost_reply(std::uint32_t id) {
    const auto open = descriptors_.find(id);
    return open == descriptors_.end() ||
           std::exchange(by_descriptor_[static_cast<std::size_t>(open->second)].has_lost_reply, false);
}

void Connections::end_unwanted(Instant now, const std::function<bool(std::string_view key)>& is_refused) {
    update(now);  // A descriptor may be another connection's by now.
    std::size_t checks = 0;
    for (std::size_t left = by_descriptor_.size(); left > 0 && checks < checks_max; --left) {
        next_ = next_ + 1 < by_descriptor_.size() ? next_ + 1 : 0;
        Connection& connection = by_descriptor_[next_];
        if (!connection.is_open) continue;
        ++checks;
        const int descriptor = static_cast<int>(next_);
        const bool was_refused = connection.is_refused;
        connection.is_refused = !connection.key.empty() && is_refused(connection.key);
        if (was_refused && connection.is_refused) {
            connection.key.clear();
            end(descriptor);
            continue;
        }
        const auto received = received_by(descriptor);
        if (!received) continue;
        if (std::exchange(connection.was_heard, false)) connection.received_at_heard = *received;
        const std::uint64_t unseen = *received - connection.received_at_heard;
        if (unseen > unseen_bytes_max_ && unseen > unseen_bytes_max_ + unread_at(descriptor))
            suspects_.push_back(connection.id);
    }
}

void Connections::end_suspects(Instant now) {
    update(now);  // A descriptor may be another connection's by now.
    for (const std::uint32_t id : std::exchange(suspects_, {})) {
        const auto open = descriptors_.find(id);
        if (open == descriptors_.end() || by_descriptor_[static_cast<std::size_t>(open->second)].was_heard)
            continue;
        end(open->second);
        if (gate_.pass(now))
            log_warn(fmt::format("a connection was ended that sent {} MiB without ending a message",
                                 unseen_bytes_max_ >> 20));
    }
}

}  // namespace kvbus::bus
