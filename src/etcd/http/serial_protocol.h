// What HTTP/1 and WebSocket have in common: the connection carries one call at a time, so its buffers and its
// backpressure are those of that call. Owned by the loop thread.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "etcd/http/byte_queue.h"
#include "etcd/http/http.h"

namespace kvbus::etcd {

class SerialProtocol : public Protocol, protected Responder {
  public:
    explicit SerialProtocol(Host host) : host_(std::move(host)) {}

    void consume(std::string_view bytes) override {
        input_.append(bytes);
        advance();
    }

    [[nodiscard]] std::size_t unsent_bytes() const override { return output_.size(); }
    // This is backpressure: a client that does not read its responses cannot send further requests.
    [[nodiscard]] bool wants_input(bool is_output_blocked) const override {
        return !is_output_blocked && input_.size() < read_ahead_max;
    }

  protected:
    virtual void advance() = 0;  // Takes as much of the input as it can.

    void move_output(std::string& out, std::size_t bytes_max) {
        const std::string_view piece = output_.view().substr(0, bytes_max);
        out.append(piece);
        output_.drop(piece.size());
    }

    void notify_if_drained() {
        if (output_.empty() && std::exchange(is_drain_awaited_, false) && receiver_) receiver_->drained();
    }

    void release_receiver() {
        if (const auto receiver = std::exchange(receiver_, nullptr)) receiver->detach();
    }

    Host host_;
    ByteQueue input_;
    ByteQueue output_;
    std::shared_ptr<Receiver> receiver_;

  private:
    static constexpr std::size_t read_ahead_max = 64 << 10;

    bool is_congested() override {
        if (output_.size() < (host_.is_output_scarce() ? 1 : stream_unsent_max)) return false;
        return is_drain_awaited_ = true;
    }
    [[nodiscard]] std::size_t unsent_on_connection() const override { return output_.size(); }
    void resume_reading() override { host_.wake(); }

    bool is_drain_awaited_ = false;
};

struct WebSocketRequest {
    RequestHead head;
    std::string key;        // Sec-WebSocket-Key
    std::string protocols;  // Sec-WebSocket-Protocol. "Bearer, TOKEN" names the caller.
};

// Routes the request. If the router refuses it at once, the response is that of HTTP/1.1.
[[nodiscard]] std::unique_ptr<Protocol> make_websocket(Host host, WebSocketRequest request);

}  // namespace kvbus::etcd
