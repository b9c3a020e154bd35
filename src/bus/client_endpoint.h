// The socket that clients talk to: one ROUTER for strict REQ, relaxed REQ and DEALER sockets alike. Loop
// thread.
//
// Always: a send never blocks. An answer whose client is gone, or does not read, is dropped and counted: the
// client asks again or gives up, as after any lost message.
#pragma once

#include <memory>
#include <string>
#include <unordered_map>

#include "bus/envelope.h"
#include "bus/handler.h"
#include "bus/intake.h"
#include "bus/listener.h"
#include "bus/loop.h"
#include "node/ports.h"

namespace kvbus::bus {

class ClientEndpoint final : public node::Replies {
  public:
    // Counts into `stats`.
    ClientEndpoint(LoopStats& stats, std::uint64_t queue_bytes_max, const LinkTimeouts& timeouts);
    struct Port {
        std::string url;
        std::string secret_key{};   // with one, the port speaks CURVE
        std::string_view caller{};  // Listener::Options::caller
    };
    // Before all else. Errors: in_use, io.
    [[nodiscard]] Result<void> listen(const zmq::Context& context, const Port& port,
                                      std::size_t frame_bytes_max, bool has_zap_handler);

    void send(const node::Route& route, std::string body) override;
    [[nodiscard]] bool has_room(const node::Route& route, std::size_t bytes) const override;
    [[nodiscard]] bool take_loss(const node::Route& route) override {
        return listener_->connections().take_lost_reply(route.connection);
    }
    void conserve_memory(bool conserves) override { conserves_ = conserves; }
    [[nodiscard]] std::uint64_t buffered_bytes() const override {
        return all_unsent_->bytes + intake_.bytes();
    }

    [[nodiscard]] std::vector<node::OpenConnection> connections() const override;
    [[nodiscard]] std::string address_of(std::uint32_t connection) const override {
        return listener_->connections().address_of(connection);
    }
    [[nodiscard]] bool is_open(const node::Route& route) const override {
        return route.connection == 0 || listener_->connections().is_open(route.connection);
    }
    [[nodiscard]] bool close(std::uint32_t connection) override;

    void limit_queue(std::uint64_t bytes);
    [[nodiscard]] std::size_t connection_count() const { return listener_->connections().count(); }

    void poll_for(PollSet& polled) const { listener_->poll_for(polled); }
    [[nodiscard]] Instant deadline() { return intake_.empty() ? listener_->deadline() : at_once; }
    void turn(Instant now, const PollSet& polled, Handler& handler);
    [[nodiscard]] bool pile_up() const override { return is_ahead_; }

  private:
    void look_after_readers(Instant now);
    void take(Instant now, std::string_view body, Handler& handler);
    [[nodiscard]] const std::shared_ptr<zmq::Unsent>& unsent_of(const node::Route& route);

    std::unique_ptr<Listener> listener_;
    LoopStats& stats_;
    LinkTimeouts timeouts_;
    std::uint64_t queue_bytes_max_;
    Intake intake_;
    EnvelopeReader envelope_;
    // Large answers on their way, by the client's routing id; all of them together.
    struct Unread {
        std::shared_ptr<zmq::Unsent> unsent;
        std::uint32_t connection = 0;
        Instant since = never;  // each look from then on has found unread replies
    };
    std::unordered_map<std::string, Unread> unsent_;
    std::shared_ptr<zmq::Unsent> all_unsent_ = std::make_shared<zmq::Unsent>();
    bool is_ahead_ = false;
    bool conserves_ = false;
    mutable bool has_refused_a_prompt_reader_ = false;  // since the last look
};

}  // namespace kvbus::bus
