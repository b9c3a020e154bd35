#include "bus/client_endpoint.h"

#include <cstdint>
#include <string_view>
#include <utility>

#include "base/check.h"
#include "base/clock.h"
#include "base/log.h"
#include "wire/limits.h"

namespace kvbus::bus {
namespace {

// One client may take this fraction of a queue.
constexpr std::uint64_t shares_of_a_queue = 3;
// Of a client whose unread replies keep another one from being served.
constexpr Duration slow_reader_patience = std::chrono::seconds{2};
// With more, the node makes answers faster than the client takes them.
constexpr std::uint64_t unsent_bytes_ahead_above = 2 << 20;
// Who asks for little is answered, however much others leave waiting.
constexpr std::size_t little_bytes = 64 << 10;

}  // namespace

ClientEndpoint::ClientEndpoint(LoopStats& stats, std::uint64_t queue_bytes_max, const LinkTimeouts& timeouts)
    : stats_(stats),
      timeouts_(timeouts),
      queue_bytes_max_(queue_bytes_max),
      intake_({.sender_bytes = queue_bytes_max / shares_of_a_queue, .bytes = queue_bytes_max}) {}

void ClientEndpoint::limit_queue(std::uint64_t bytes) {
    queue_bytes_max_ = bytes;
    intake_.set_limits({.sender_bytes = bytes / shares_of_a_queue, .bytes = bytes});
}

Result<void> ClientEndpoint::listen(const zmq::Context& context, const Port& port,
                                    std::size_t frame_bytes_max, bool has_zap_handler) {
    const Listener::Options options{.name = "client",
                                    .socket = {.type = zmq::Type::router,
                                               .frame_bytes_max = frame_bytes_max,
                                               .sent_max = 1000,
                                               .linger_ms = 200,  // the last answers of a node that stops
                                               .curve = {port.secret_key},
                                               .timeouts = timeouts_},
                                    .descriptors_kept = 256,
                                    .counts = {stats_.client_connections, stats_.client_handshakes},
                                    .has_zap_handler = has_zap_handler,
                                    .caller = port.caller};
    auto listener = Listener::open(context, port.url, options);
    if (!listener) return listener.error();
    listener_ = std::move(*listener);
    return {};
}

void ClientEndpoint::turn(Instant now, const PollSet& polled, Handler& handler) {
    intake_.begin_turn();
    is_ahead_ = false;
    while (const auto frame = intake_.next()) {
        ++stats_.client_frames_in;
        handler.client_frame(monotonic_now(), frame->route, frame->body);
    }
    listener_->drain(polled, [&](zmq::Part part) {
        switch (envelope_.add(part.bytes, part.more)) {
            case EnvelopeReader::Verdict::incomplete:
                break;
            case EnvelopeReader::Verdict::bad:
                listener_->connections().log_refused_frame(now, "its parts are not an envelope and one body");
                handler.bad_client_frame();
                break;
            case EnvelopeReader::Verdict::body:
                take(now, part.bytes, handler);
                break;
        }
    });
    if (listener_->look_after(now, polled, handler)) look_after_readers(now);
}

void ClientEndpoint::look_after_readers(Instant now) {
    std::erase_if(unsent_, [](const auto& each) { return each.second.unsent->bytes == 0; });
    Unread* slowest = nullptr;
    for (auto& [routing_id, reader] : unsent_) {
        reader.since = std::min(reader.since, now);
        const bool is_slow = now - reader.since >= slow_reader_patience;
        if (is_slow && (slowest == nullptr || reader.unsent->bytes > slowest->unsent->bytes))
            slowest = &reader;
    }
    if (!std::exchange(has_refused_a_prompt_reader_, false) || slowest == nullptr) return;
    slowest->since = now;
    const std::string warning = "disconnects the client at " + address_of(slowest->connection) + ": its " +
                                std::to_string(slowest->unsent->bytes >> 10) +
                                " KiB of unread replies hold memory that other clients wait for";
    if (close(slowest->connection)) log_warn(warning);
}

void ClientEndpoint::take(Instant now, std::string_view body, Handler& handler) {
    const node::Route from = listener_->route(envelope_.address(), envelope_.has_delimiter());
    switch (intake_.offer(from, body)) {
        case Intake::Verdict::now:
            ++stats_.client_frames_in;
            handler.client_frame(monotonic_now(), from, body);
            break;
        case Intake::Verdict::later:
            break;
        case Intake::Verdict::refused:
            ++stats_.client_frames_in;
            listener_->connections().log_refused_frame(now, "too many bytes wait already");
            handler.surplus_client_frame(monotonic_now(), from, body);
            break;
    }
}

const std::shared_ptr<zmq::Unsent>& ClientEndpoint::unsent_of(const node::Route& route) {
    auto address = route.envelope();
    auto& [unsent, connection, since] = unsent_[std::string(take_part(address))];
    connection = route.connection;
    if (!unsent) unsent.reset(new zmq::Unsent{.total = all_unsent_});
    return unsent;
}

bool ClientEndpoint::has_room(const node::Route& route, std::size_t bytes) const {
    if (unsent_.empty()) return true;
    auto address = route.envelope();
    const auto unsent = unsent_.find(std::string(take_part(address)));
    const std::uint64_t own = unsent == unsent_.end() ? 0 : unsent->second.unsent->bytes.load();
    const std::uint64_t all = all_unsent_->bytes,
                        all_max = conserves_ ? queue_bytes_max_ / 2 : queue_bytes_max_;
    if (all <= little_bytes || all + bytes <= all_max) return own < queue_bytes_max_ / shares_of_a_queue;
    if (own > little_bytes) return false;
    if (bytes > little_bytes) has_refused_a_prompt_reader_ = true;
    return bytes <= little_bytes;
}

std::vector<node::OpenConnection> ClientEndpoint::connections() const {
    std::unordered_map<std::uint32_t, std::uint64_t> unread;
    for (const auto& [routing_id, each] : unsent_)
        unread[each.connection] += each.unsent->bytes;
    std::vector<node::OpenConnection> all = listener_->connections().list();
    for (node::OpenConnection& connection : all)
        if (unread.contains(connection.id)) connection.bytes_unread = unread.at(connection.id);
    return all;
}

bool ClientEndpoint::close(std::uint32_t connection) {
    return listener_->connections().close(monotonic_now(), connection);
}

void ClientEndpoint::send(const node::Route& route, std::string body) {
    zmq::Socket& socket = listener_->socket();
    auto address = route.envelope();
    const auto unsent = zmq::Socket::is_copied(body.size()) ? nullptr : unsent_of(route);
    // The answer to an applied write cannot be refused any more. A client that loses it asks again.
    const bool is_lost = unsent && unsent->bytes > queue_bytes_max_ + queue_bytes_max_ / shares_of_a_queue;
    // The routing id decides whether the client is there and has room; the other parts follow it
    // unconditionally.
    if (is_lost || !socket.send_copy(take_part(address), /*more=*/true)) {
        ++stats_.client_frames_dropped;
        listener_->connections().note_lost_reply(route.connection);
        return;
    }
    while (!address.empty())
        KV_CHECK(socket.send_copy(take_part(address), /*more=*/true));
    KV_CHECK(socket.send(std::move(body), unsent));
    ++stats_.client_frames_out;
    if (unsent && unsent->bytes > unsent_bytes_ahead_above) is_ahead_ = true;
}

}  // namespace kvbus::bus
