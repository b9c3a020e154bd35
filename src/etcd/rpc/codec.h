// Messages and errors as bytes of gRPC, or as JSON in the form of etcd's gateway. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "etcd/http/status.h"
#include "wire/limits.h"

namespace google::protobuf {
class Message;
}

namespace kvbus::etcd {

using Message = google::protobuf::Message;

// Each parser fills an empty message, or returns the error.
[[nodiscard]] std::optional<Status> parse_binary(std::string_view bytes, Message& message,
                                                 std::size_t txn_parts_max = wire::limits::usual_txn_parts);
[[nodiscard]] std::optional<Status> parse_json(std::string_view text, Message& message,
                                               std::size_t txn_parts_max = wire::limits::usual_txn_parts);

// The frame's length prefix also counts `more_bytes` of fields that the caller sends after it.
[[nodiscard]] std::string grpc_frame_of(const Message& message, std::size_t more_bytes = 0);
[[nodiscard]] std::string json_of(const Message& message);
[[nodiscard]] std::string json_of(const Status& error);
[[nodiscard]] std::string json_in_stream_of(const Status& error);

}  // namespace kvbus::etcd
