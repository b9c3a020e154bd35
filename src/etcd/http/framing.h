// Finds the messages in the body of a request: behind gRPC's length prefixes, or as one JSON object after the
// other. Pure.
#pragma once

#include <cstddef>
#include <optional>
#include <string_view>

#include "etcd/http/byte_queue.h"
#include "etcd/http/status.h"

namespace kvbus::etcd {

constexpr std::size_t grpc_prefix_bytes = 5;  // whether it is compressed, and the length
constexpr std::size_t message_margin = 512
                                       << 10;  // by which a message may exceed max-request-bytes, as in etcd

class MessageReader {
  public:
    // JSON has its bytes in base64, so it may be half as long again.
    MessageReader(bool is_grpc, std::size_t request_bytes_max)
        : is_grpc_(is_grpc), bytes_max_((request_bytes_max + message_margin) * (is_grpc ? 2 : 3) / 2) {}

    void append(std::string_view piece);
    void pop();  // there must be a front

    // The first message, once it is whole. Valid until the next change.
    [[nodiscard]] std::optional<std::string_view> front() const;
    // Why no further message will come.
    [[nodiscard]] const std::optional<Status>& flaw() const { return flaw_; }
    [[nodiscard]] std::size_t held_bytes() const { return bytes_.size(); }

  private:
    struct JsonScan {
        std::size_t position = 0;
        std::size_t depth = 0;
        bool is_in_string = false;
        bool is_escaped = false;
    };

    void find_end();
    void find_grpc_end();
    void find_json_end();

    bool is_grpc_;
    std::size_t bytes_max_;  // of one message
    ByteQueue bytes_;
    std::size_t end_ = 0;  // of the first message; 0: it is not whole
    JsonScan scan_;
    std::optional<Status> flaw_;
};

}  // namespace kvbus::etcd
