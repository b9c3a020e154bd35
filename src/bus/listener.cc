#include "bus/listener.h"

#include <chrono>
#include <utility>

#include "base/check.h"
#include "bus/zap_handler.h"

namespace kvbus::bus {
namespace {

constexpr Duration check_interval = std::chrono::milliseconds{100};

}  // namespace

Result<std::unique_ptr<Listener>> Listener::open(const zmq::Context& context, const std::string& url,
                                                 const Options& options, const Listener* beside) {
    zmq::Options of_socket = options.socket;
    if (!of_socket.curve.secret_key.empty()) of_socket.zap_domain = ZapHandler::domain_of(options.port);
    auto socket = zmq::Socket::listen(context, url, of_socket, beside ? beside->descriptor_ : -1);
    if (!socket) return socket.error();
    const auto event = socket->next_event();
    KV_CHECK(event && event->kind == zmq::Event::Kind::listening, "libzmq reports it before bind() returns");
    return std::unique_ptr<Listener>(new Listener(std::move(*socket), event->descriptor, options));
}

Listener::Listener(zmq::Socket socket, int descriptor, const Options& options)
    : socket_(std::move(socket)),
      descriptor_(descriptor),
      port_(options.port),
      caller_(options.caller),
      has_keys_(!options.socket.curve.secret_key.empty()),
      has_zap_handler_(options.has_zap_handler),
      connections_(socket_, options.name, options.socket.frame_bytes_max, options.counts),
      limiter_(descriptor, options.descriptors_kept, options.port == node::Port::clients) {}

void Listener::poll_for(PollSet& polled) const {
    polled.add(socket_.fd());
    polled.add(socket_.events_fd());
}

Instant Listener::deadline() {
    // The first look reads the events to their end; only then does their descriptor signal further ones.
    if (socket_.may_have_input() || next_check_ == at_once || connections_.has_suspects()) return at_once;
    return connections_.any() ? next_check_ : never;
}

node::Route Listener::route(std::string_view envelope, bool single) {
    const std::string_view last = address_.view();
    if (!last.starts_with(user_id_) || last.substr(user_id_.size()) != envelope)
        address_ = Blob::copy_of(std::string(user_id_).append(envelope));
    return {address_,
            single,
            static_cast<std::uint8_t>(key().size()),
            static_cast<std::uint8_t>(user_id_.size() - key().size()),
            /*is_in_process=*/false,
            /*is_of_api=*/false,
            connection_};
}

bool Listener::look_after(Instant now, const PollSet& polled, const Handler& handler) {
    if (polled.is_ready(socket_.events_fd())) connections_.update(now);
    if (is_drained_ && connections_.has_suspects()) connections_.end_suspects(now);
    if (!is_drained_ || now < next_check_) return false;
    next_check_ = now + check_interval;
    connections_.end_unwanted(
        now, [&](std::string_view key) { return handler.admission(port_, key) == node::Admission::refused; });
    limiter_.look_after();
    return true;
}

}  // namespace kvbus::bus
