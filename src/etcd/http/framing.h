// Splits a request body into messages: by gRPC's length prefixes, or as consecutive JSON objects. Pure.
#pragma once

#include <cstddef>
#include <optional>
#include <string_view>

#include "etcd/http/byte_queue.h"
#include "etcd/http/status.h"

namespace kvbus::etcd {

constexpr std::size_t grpc_prefix_bytes = 5;       // The prefix is a compression flag and the length.
constexpr std::size_t message_margin = 512 << 10;  // etcd allows this much beyond max-request-bytes.

class MessageReader {
  public:
    // JSON encodes bytes in base64, so its limit is 50 % higher.
    MessageReader(bool is_grpc, std::size_t request_bytes_max)
        : is_grpc_(is_grpc), bytes_max_((request_bytes_max + message_margin) * (is_grpc ? 2 : 3) / 2) {}

    void append(std::string_view piece);
    void pop();

    // Returns the first message once it is complete. The view is valid until the next change.
    [[nodiscard]] std::optional<std::string_view> front() const;
    // No further message follows an error.
    [[nodiscard]] const std::optional<Status>& error() const { return error_; }
    [[nodiscard]] std::size_t buffered_bytes() const { return bytes_.size(); }

    // An upper bound on the size of the first message, or its size so far if that is at most `small_bytes`.
    // Only gRPC tells the size beforehand.
    [[nodiscard]] std::size_t first_bytes_max(std::size_t small_bytes = 0) const;
    [[nodiscard]] std::size_t missing_bytes_max() const {
        return end_ > 0 ? 0 : first_bytes_max() - bytes_.size();
    }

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
    std::size_t bytes_max_;
    ByteQueue bytes_;
    std::size_t end_ = 0;  // The first message ends here. It is 0 while that message is incomplete.
    JsonScan scan_;
    std::optional<Status> error_;
};

}  // namespace kvbus::etcd
