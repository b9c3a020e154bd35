#include "bus/local/local_port.h"

#include <utility>

#include "base/clock.h"
#include "bus/loop.h"

namespace kvbus::bus {
namespace {

// The envelope of a ZeroMQ client begins with the length of its routing id, which is never 0.
constexpr char local_envelope_mark = '\0';
// More from one client would delay the heartbeats and the other clients.
constexpr std::size_t request_bytes_per_turn = 1 << 20;
// With more, the node makes replies faster than the clients take them.
constexpr std::uint64_t unread_bytes_ahead_above = 2 << 20;
constexpr std::size_t always_sent_bytes_max = 64 << 10;

}  // namespace

std::shared_ptr<FramePipe> LocalListener::connect(std::string_view key, std::string address,
                                                  std::shared_ptr<Wake> reader) {
    const std::lock_guard lock(mutex_);
    if (is_closed_) return nullptr;
    waiting_.push_back(
        {std::string(key), std::move(address), std::make_shared<FramePipe>(wake_, std::move(reader))});
    wake_->wake();
    return waiting_.back().pipe;
}

void LocalPort::accept(Instant now) {
    const std::lock_guard lock(listener_->mutex_);
    for (const auto& [key, address, pipe] : std::exchange(listener_->waiting_, {})) {
        const auto id = static_cast<std::uint32_t>(++stats_.client_connections);
        ++stats_.client_handshakes;
        const node::Route route{.address = Blob::copy_of(key + local_envelope_mark + std::to_string(id)),
                                .key_bytes = static_cast<std::uint8_t>(key.size()),
                                .is_in_process = true,
                                .is_of_api = address == node::in_process_address,
                                .connection = id};
        clients_.emplace(id, Client{pipe, route, address, now});
        pipe->accept();
    }
}

void LocalPort::shut_down() {
    const std::lock_guard lock(listener_->mutex_);
    listener_->is_closed_ = true;
    for (const auto& [key, address, pipe] : std::exchange(listener_->waiting_, {}))
        pipe->close();
    for (const auto& [id, client] : std::exchange(clients_, {}))
        client.pipe->close();
}

Instant LocalPort::deadline() const {
    for (const auto& [id, client] : clients_)
        if (!client.pipe->requests.empty()) return at_once;
    return never;
}

void LocalPort::turn(Instant now, const PollSet& polled, Handler& handler) {
    if (polled.is_ready(listener_->wake_->fd())) {
        listener_->wake_->clear();
        accept(now);
    }
    for (auto& [id, client] : clients_) {
        for (const std::uint64_t end = client.bytes_in + request_bytes_per_turn; client.bytes_in < end;) {
            const std::optional<std::string> frame = client.pipe->requests.pop();
            if (!frame) break;
            client.bytes_in += frame->size();
            ++stats_.client_frames_in;
            handler.client_frame(monotonic_now(), client.route, *frame);
        }
    }
    std::erase_if(clients_,
                  [](const auto& each) { return each.second.pipe->state() == FramePipe::State::closed; });
}

void LocalPort::flush() {
    for (const auto& [id, client] : clients_)
        client.pipe->replies.flush();
}

void LocalPort::publish(Revision revision) {
    for (const auto& [id, client] : clients_)
        client.pipe->publish(revision);
}

// The reply to an applied write cannot be refused any more. A relayed client that loses it asks again. The
// API's own sessions never do, but their thread always reads, and the quota of saved replies bounds what they
// get.
void LocalPort::send(const node::Route& route, std::string body) {
    const auto client = clients_.find(route.connection);
    if (client != clients_.end() && (client->second.pipe->replies.bytes() <= queue_bytes_max_ ||
                                     route.is_of_api || body.size() <= always_sent_bytes_max)) {
        ++stats_.client_frames_out;
        return client->second.pipe->replies.push(std::move(body));
    }
    ++stats_.client_frames_dropped;
    if (client != clients_.end()) client->second.has_lost_reply = true;
}

// The other half of the queue is for the replies to writes.
bool LocalPort::has_room(const node::Route& /*route*/, std::size_t bytes) const {
    return buffered_bytes() < (bytes <= always_sent_bytes_max ? queue_bytes_max_ : queue_bytes_max_ / 2);
}

bool LocalPort::pile_up() const {
    return buffered_bytes() > unread_bytes_ahead_above;
}

bool LocalPort::take_loss(const node::Route& route) {
    const auto client = clients_.find(route.connection);
    return client != clients_.end() && std::exchange(client->second.has_lost_reply, false);
}

std::uint64_t LocalPort::buffered_bytes() const {
    std::uint64_t bytes = 0;
    for (const auto& [id, client] : clients_)
        bytes += client.pipe->replies.bytes();
    return bytes;
}

std::vector<node::OpenConnection> LocalPort::connections() const {
    std::vector<node::OpenConnection> all;
    all.reserve(clients_.size());
    for (const auto& [id, client] : clients_)
        all.push_back({id, client.began, std::string(client.route.key()), client.bytes_in,
                       client.pipe->replies.bytes()});
    return all;
}

std::string LocalPort::address_of(std::uint32_t connection) const {
    return clients_.contains(connection) ? clients_.at(connection).address : "";
}

bool LocalPort::close(std::uint32_t connection) {
    const auto client = clients_.find(connection);
    if (client != clients_.end()) client->second.pipe->close();
    return client != clients_.end();
}

}  // namespace kvbus::bus
