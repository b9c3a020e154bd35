// A listening socket, with the guards that protect the process from its connections. Loop thread.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

#include "base/poll_set.h"
#include "base/time.h"
#include "bus/connections.h"
#include "bus/handler.h"
#include "bus/interpose/accept_limiter.h"
#include "bus/url.h"
#include "wire/auth.h"
#include "zmq/socket.h"

namespace kvbus::bus {

class Listener {
  public:
    struct Options {
        std::string_view name;  // Names the port in the log. Must be a literal.
        node::Port port = node::Port::clients;
        zmq::Options socket;       // open() sets the ZAP domain.
        int descriptors_kept = 0;  // The listener leaves this many descriptors free.
        Connections::Counts counts;
        bool has_zap_handler = !socket.curve.secret_key.empty();
        std::string_view caller{};  // All clients of a Unix socket have this key(). Must be a literal.
    };
    // Listens at `url`, on the port of `beside` if that is given. Errors: in_use, io.
    [[nodiscard]] static Result<std::unique_ptr<Listener>> open(const zmq::Context& context,
                                                                const std::string& url,
                                                                const Options& options,
                                                                const Listener* beside = nullptr);

    void poll_for(PollSet& polled) const;
    [[nodiscard]] Instant deadline();

    // Calls on_part(zmq::Part) until libzmq's queue, which has no limit, is empty, unless it fills faster.
    template <class OnPart>
    void drain(const PollSet& polled, OnPart on_part) {
        if (!polled.is_ready(socket_.fd()) && !socket_.may_have_input()) return;
        for (std::size_t parts = 0; parts < parts_per_turn; ++parts) {
            const auto part = socket_.receive();
            is_drained_ = !part;
            if (!part) return;
            if (!part->more) {
                user_id_ = has_zap_handler_ ? socket_.user_id() : caller_;
                connection_ = connections_.heard(socket_.source(), key(), part->bytes.size());
            }
            on_part(*part);
        }
    }

    // The next two functions describe the sender of the message whose last part on_part() is handling.
    [[nodiscard]] std::string_view key() const {
        return user_id_.substr(0, has_keys_ ? wire::key_text_bytes : caller_.size());
    }
    [[nodiscard]] node::Route route(std::string_view envelope, bool single);

    // Once per iteration, after drain(). Returns whether the periodic checks were due.
    bool look_after(Instant now, const PollSet& polled, const Handler& handler);

    [[nodiscard]] zmq::Socket& socket() { return socket_; }
    [[nodiscard]] Connections& connections() { return connections_; }
    [[nodiscard]] AcceptLimiter& limiter() { return limiter_; }

  private:
    static constexpr std::size_t parts_per_turn = 1 << 15;

    Listener(zmq::Socket socket, int descriptor, const Options& options);

    zmq::Socket socket_;
    int descriptor_;
    node::Port port_;
    std::string_view caller_;
    bool has_keys_;
    bool has_zap_handler_;          // without one, libzmq passes on the User-Id that the client itself claims
    std::string_view user_id_;      // See zap_handler.h.
    std::uint32_t connection_ = 0;  // The last message came through this connection.
    Blob address_;                  // Consecutive frames of one sender share this address.
    Connections connections_;
    AcceptLimiter limiter_;
    bool is_drained_ = true;
    Instant next_check_ = at_once;
};

}  // namespace kvbus::bus
