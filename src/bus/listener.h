// A listening socket, with the guards that keep the process safe from any connection to its port. Loop
// thread.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

#include "base/polling/poll_set.h"
#include "base/time.h"
#include "bus/connections.h"
#include "bus/handler.h"
#include "bus/interpose/door.h"
#include "bus/url.h"
#include "wire/auth.h"
#include "zmq/socket.h"

namespace kvbus::bus {

class Listener {
  public:
    struct Options {
        std::string_view name;  // of the port, for the log; a literal
        node::Port port = node::Port::clients;
        zmq::Options socket;       // but for its ZAP domain
        int descriptors_kept = 0;  // for all that are not connections of this listener
        Connections::Counts counts;
        bool has_zap_handler = !socket.curve.secret_key.empty();
        std::string_view caller{};  // at a Unix socket: the key() of all its clients; a literal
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

    // Of the message whose last part on_part() has: its sender's key and host, and the envelope behind them.
    [[nodiscard]] std::string_view key() const {
        return user_id_.substr(0, has_keys_ ? wire::key_text_bytes : caller_.size());
    }
    [[nodiscard]] node::Route route(std::string_view envelope, bool single);

    // Once per turn, after drain(). Returns whether the periodic checks were due.
    bool look_after(Instant now, const PollSet& polled, const Handler& handler);

    [[nodiscard]] zmq::Socket& socket() { return socket_; }
    [[nodiscard]] Connections& connections() { return connections_; }
    [[nodiscard]] Door& door() { return door_; }

  private:
    static constexpr std::size_t parts_per_turn = 1 << 15;

    Listener(zmq::Socket socket, int descriptor, const Options& options);

    zmq::Socket socket_;
    int descriptor_;
    node::Port port_;
    std::string_view caller_;
    bool has_keys_;
    bool has_zap_handler_;          // without one, libzmq passes on the User-Id that the client itself claims
    std::string_view user_id_;      // see zap_handler.h
    std::uint32_t connection_ = 0;  // of the last message
    Blob address_;                  // of the last route: a sender of many frames shares one
    Connections connections_;
    Door door_;
    bool is_drained_ = true;
    Instant next_look_ = at_once;
};

}  // namespace kvbus::bus
