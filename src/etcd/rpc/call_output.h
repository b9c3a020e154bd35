// The response of a Call, encoded for gRPC or as JSON. Owned by the loop thread.
//
// Invariant: a response that has ended sends nothing more.
#pragma once

#include "etcd/etcd.pb.h"
#include "etcd/gateway.h"
#include "etcd/http/http.h"

namespace kvbus::etcd {

class CallOutput {
  public:
    CallOutput(Gateway& gateway, const Method& method, bool is_grpc, Responder& responder)
        : gateway_(gateway), method_(method), responder_(&responder), is_grpc_(is_grpc) {}

    [[nodiscard]] bool is_open() const { return responder_ != nullptr; }
    [[nodiscard]] std::size_t unsent_on_connection() const {
        return is_open() ? responder_->unsent_on_connection() : 0;
    }
    [[nodiscard]] bool is_congested() const { return !is_open() || responder_->is_congested(); }
    [[nodiscard]] bool has_too_much_unread() const;  // If so, further reads on the connection wait.
    [[nodiscard]] std::size_t piece_bytes() const;   // So much may be sent, however little memory is left.
    [[nodiscard]] std::uint64_t sent_bytes() const { return sent_bytes_; }
    [[nodiscard]] bool is_within_message() const { return is_within_message_; }

    void complete(pb::Header& header) const;  // Fills in the header, but keeps a revision that is set.
    void send_events(pb::WatchReply&& reply, std::string_view events);  // `events` are already encoded.
    void send_encoded(std::string_view bytes);                          // Sends a piece of a reply.
    // Brackets around the pieces of one message, whose size is 0 if unknown. If the call ends in between,
    // its client sees an error.
    void begin_message(std::size_t bytes = 0);
    void end_message() { is_within_message_ = false; }

    // Functions for Call. All but close() require is_open().
    void begin();
    std::size_t send(const Message& message);  // Returns the encoded size.
    void send_status(const Status& status);
    void resume_reading() { responder_->resume_reading(); }
    void close() { responder_ = nullptr; }

  private:
    Gateway& gateway_;
    const Method& method_;
    Responder* responder_;          // null once the status is sent or the client is gone
    std::uint64_t sent_bytes_ = 0;  // of all messages so far
    const bool is_grpc_;
    bool is_streaming_ = false;       // after Responder::begin(), which a whole response does not need
    bool is_within_message_ = false;  // between begin_message() and end_message()
};

}  // namespace kvbus::etcd
