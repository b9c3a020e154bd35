// Encodes a message whose long lists are not in memory: the text around the lists at once, and their elements
// page by page. Pure.
#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <vector>

#include <kvbus/types.h>
#include <kvbus/watch.h>

#include "etcd/rpc/codec.h"
#include "etcd/rpc/errors.h"

namespace kvbus::etcd {

// gRPC's limit of 2 GiB, less space for the headers around the records.
constexpr std::size_t large_reply_bytes_max = 2047 << 20;
constexpr KnownError reply_too_large{
    GrpcCode::resource_exhausted,
    "kvbus: the reply needs more than 2047 MiB (the limit of a gRPC message); "
    "ask for fewer keys at once, or use RangeStream"};

// A field that is left empty in its message, and filled later.
struct Gap {
    const Message* owner = nullptr;
    int field = 0;
    std::size_t elements = 0;
    std::size_t bytes = 0;  // The elements take this many, with their tags or commas.
};

struct Layout {
    std::vector<std::string> texts{""};  // One comes before each gap, and one after the last.
    std::size_t bytes = 0;               // Size of the whole reply, including the gaps.
};

// The gaps are in the order of the encoding. For gRPC, the first text begins with the message's length.
[[nodiscard]] Layout lay_out(const Message& reply, std::span<const Gap> gaps, bool is_grpc);

// Returns what a record takes as an element in gRPC, if its value has that size.
[[nodiscard]] std::size_t grpc_bytes_of(const KeyValue& record, std::size_t value_bytes);
// Encodes the records, which it moves. As JSON each follows a comma, which the caller drops for the first.
[[nodiscard]] std::string encode_elements(std::span<KeyValue> records, int field, bool is_grpc);
// Returns the event as an element of a WatchReply in gRPC.
[[nodiscard]] std::string encode_event(const WatchEvent& event);

}  // namespace kvbus::etcd
