// Links through ZeroMQ: one DEALER for each endpoint.
#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "base/clock.h"
#include "base/resolver.h"
#include "client/links/etcd_endpoints.h"
#include "client/links/links.h"
#include "wire/tcp_url.h"

namespace kvbus::client {
namespace {

constexpr int frames_per_turn_max = 256;  // One connection must not starve the others, or sending.

// libzmq reconnects by itself, except to a peer that has spoken another protocol.
constexpr Duration renewal_interval = std::chrono::seconds{5};
constexpr Duration refusal_retry_interval = std::chrono::seconds{1};  // A refused key may be added later.
constexpr Duration other_key_pause = std::chrono::milliseconds{50};
constexpr Duration look_up_interval = std::chrono::seconds{1};

// A client of distant nodes has a longer timeout, of ten round trips or more. Handshakes take up to seven.
LinkTimeouts link_timeouts_for(Duration timeout) {
    constexpr Duration handshake_max = std::chrono::seconds{12};
    const Duration handshake = std::clamp(timeout * 3 / 5, LinkTimeouts{}.handshake, handshake_max);
    return {.connect = handshake / 2, .handshake = handshake};
}

class ZmqLinks final : public Driven {
  public:
    ZmqLinks(Session& session, Duration timeout, zmq::Context context, OwnKey key)
        : session_(session), timeout_(timeout), context_(std::move(context)), key_(std::move(key)) {}

    void poll_for(PollSet& polled) override {
        keep_connections();
        polled.add(resolver_.fd());
        for (Link& link : links_) {
            if (!link.connection) continue;
            polled.add(link.connection->socket().fd());
            polled.add(link.connection->socket().events_fd());
        }
    }

    [[nodiscard]] Instant deadline() const override {
        const auto has_input = [](const Link& link) { return link.frames_pending || link.events_pending; };
        return std::ranges::any_of(links_, has_input) ? at_once : next_try();
    }

    void receive(Instant now, const PollSet& polled) override {
        now_ = now;
        for (std::size_t i = 0; i < links_.size(); ++i) {
            Link& link = links_[i];
            if (!link.connection) continue;
            const EndpointId endpoint{i + 1};
            const zmq::Socket& socket = link.connection->socket();
            const bool has_events = link.events_pending || polled.is_ready(socket.events_fd());
            // Frames are read first, because a reply that arrived before a disconnect is still valid.
            if (has_events || link.frames_pending || polled.is_ready(socket.fd()))
                receive_from(endpoint, link, has_events ? SIZE_MAX : bytes_per_turn_max);
            if (has_events) take_events(endpoint, link);
        }
    }

    void send(Instant now) override {
        for (std::size_t i = 0; i < links_.size(); ++i) {
            Link& link = links_[i];
            const EndpointId endpoint{i + 1};
            if (!link.connection || !session_.has_frame(now, endpoint)) continue;
            zmq::Socket& socket = link.connection->socket();
            while (socket.writable()) {
                const std::string_view frame = session_.next_frame(now, endpoint);
                if (frame.empty()) break;
                (void)socket.send_copy(frame);  // a failure shows as a lost connection
            }
            link.frames_pending |= socket.may_have_input();
        }
    }

  private:
    struct Link {
        std::optional<Connection> connection;
        // A ZeroMQ descriptor is edge-triggered, so frames may be waiting although it is not readable.
        bool frames_pending = false;
        bool events_pending = false;
        Instant next_try;         // the time to reconnect, while the link is down
        Instant next_look_up;     // the next DNS query, while the link is down or the wrong node answers
        std::string address;      // the resolved URL
        std::string cluster_key;  // the key that the connection expects
        std::size_t handshakes_failed = 0;  // chooses among the cluster's keys
        std::size_t keys_failed = 0;        // since a failure was last reported

        // Another endpoint may take its place.
        void close() {
            connection.reset();
            address.clear();
            frames_pending = events_pending = false;
            next_try = next_look_up = {};
        }
    };

    void receive_from(EndpointId endpoint, Link& link, std::size_t bytes_max) {
        std::size_t bytes = 0;
        for (int count = 0; count < frames_per_turn_max && bytes < bytes_max; ++count) {
            const auto frame = link.connection->socket().receive();
            if (!frame) {
                link.frames_pending = false;
                return;
            }
            bytes += frame->bytes.size();
            session_.received(now_, endpoint, frame->bytes);
        }
        link.frames_pending = true;
    }

    void take_events(EndpointId endpoint, Link& link) {
        link.events_pending = false;
        while (const std::optional<LinkEvent> event = link.connection->next_event()) {
            if (event->up) {
                link.keys_failed = 0;
                session_.connected(now_, endpoint);
            } else if (event->is_refused) {
                link.next_try = now_ + refusal_retry_interval;
                session_.refused_by(endpoint, event->reason);
            } else if (event->is_handshake_failed) {
                handshake_failed(endpoint, link, event->reason);
            } else {
                if (session_.endpoints().is_connected(endpoint)) link.next_try = now_ + renewal_interval;
                session_.disconnected(endpoint, event->reason);
            }
        }
    }

    // During a rotation the node may have any of the cluster's keys. Calls fail only when all were tried.
    void handshake_failed(EndpointId endpoint, Link& link, std::string_view reason) {
        if (link.cluster_key == cluster_key_for(link)) {
            ++link.handshakes_failed;
            ++link.keys_failed;
        }
        if (link.cluster_key != cluster_key_for(link))
            link.next_try = std::min(link.next_try, now_ + other_key_pause);
        if (link.keys_failed < session_.cluster_keys().size()) return;
        link.keys_failed = 0;
        session_.disconnected(endpoint, reason);
    }

    void keep_connections() {
        links_.resize(std::max(links_.size(), session_.endpoints().count()));
        take_addresses();
        for (std::size_t i = 0; i < links_.size(); ++i) {
            const EndpointId endpoint{i + 1};
            Link& link = links_[i];
            if (!is_wanted(endpoint)) {
                link.close();
                continue;
            }
            if (may_have_moved(i) && link.next_look_up <= now_) look_up(i);
            if (!is_down(i) || link.next_try > now_) continue;
            link.next_try = now_ + std::max(renewal_interval, link_timeouts_for(timeout_).handshake);
            if (!link.address.empty()) open(i);
        }
    }

    [[nodiscard]] bool is_wanted(EndpointId endpoint) const {
        return session_.endpoints().wanted(endpoint) && !is_etcd_endpoint(session_.endpoints().url(endpoint));
    }

    [[nodiscard]] bool may_have_moved(std::size_t link) const {
        const EndpointId endpoint{link + 1};
        return is_down(link) || (session_.endpoints().has_other_node(endpoint) && is_wanted(endpoint));
    }

    [[nodiscard]] bool is_down(std::size_t link) const {
        const EndpointId endpoint{link + 1};
        return is_wanted(endpoint) && !session_.endpoints().is_connected(endpoint);
    }

    [[nodiscard]] Instant next_try() const {
        Instant first = never;
        for (std::size_t i = 0; i < links_.size(); ++i) {
            if (is_down(i)) first = std::min(first, links_[i].next_try);
            if (may_have_moved(i)) first = std::min(first, links_[i].next_look_up);
        }
        return first;
    }

    // libzmq is given addresses only: it would look a name up on the thread that all connections share.
    void look_up(std::size_t link) {
        const std::string& text = session_.endpoints().url(EndpointId{link + 1});
        const auto url = wire::tcp_url_of(text);
        if (url && !is_address(url->host)) {
            links_[link].next_look_up = now_ + (is_down(link) ? look_up_interval : renewal_interval);
            resolver_.look_up(url->host, url->port, now_);
        } else {
            links_[link].next_look_up = never;
            links_[link].address = text;
        }
    }

    void take_addresses() {
        for (const LookUp& found : resolver_.take()) {
            for (std::size_t i = 0; i < links_.size(); ++i) {
                const EndpointId endpoint{i + 1};
                const auto url = wire::tcp_url_of(session_.endpoints().url(endpoint));
                if (!url || url->host != found.host || url->port != found.port || !may_have_moved(i))
                    continue;
                if (found.address.empty()) {
                    if (is_down(i)) session_.disconnected(endpoint, "host name not found: " + found.failure);
                    continue;
                }
                const std::string address = text_of(
                    wire::TcpUrl{found.address, found.port, found.address.find(':') != found.address.npos});
                if (std::exchange(links_[i].address, address) == address) continue;
                session_.moved(endpoint);
                links_[i].next_try = now_;
            }
        }
    }

    [[nodiscard]] std::string cluster_key_for(const Link& link) const {
        const std::vector<std::string>& keys = session_.cluster_keys();
        return keys.empty() ? "" : keys[link.handshakes_failed % keys.size()];
    }

    void open(std::size_t link) {
        links_[link].cluster_key = cluster_key_for(links_[link]);
        Result<Connection> connection = Connection::open(
            context_, links_[link].address, key_, links_[link].cluster_key, link_timeouts_for(timeout_));
        if (connection.ok()) {
            links_[link].connection.emplace(std::move(*connection));
            links_[link].events_pending = true;
        } else {
            session_.disconnected(EndpointId{link + 1}, connection.error().message);
        }
    }

    Session& session_;
    Duration timeout_;
    zmq::Context context_;
    OwnKey key_;
    Instant now_ = monotonic_now();
    Resolver resolver_;
    std::vector<Link> links_;  // by endpoint
};

}  // namespace

Result<std::unique_ptr<Driven>> make_zmq_links(Session& session, Duration timeout, OwnKey key) {
    Result<zmq::Context> context = zmq::make_context();
    if (!context.ok()) return context.error();
    return std::unique_ptr<Driven>(
        std::make_unique<ZmqLinks>(session, timeout, std::move(*context), std::move(key)));
}

}  // namespace kvbus::client
