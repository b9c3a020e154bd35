// The reasons for which a member refuses a call for load. Plain data.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

namespace kvbus {

enum class Refusal : std::uint8_t {
    // Refusals by etcd's API.
    backlog,
    overload,
    stall,
    request_memory,
    reply_memory,
    waiting_calls,
    workers,
    streams,
    by_node,
    // Refusals by a node. A client of the node, such as etcd's API, retries most of them by itself.
    late_write,
    node_memory,
    node_limit,
};

struct RefusalText {
    std::string_view label;  // in metrics
    std::string_view cause;  // in the log and in `kvctl doctor`
};

// The index is a Refusal.
constexpr std::array<RefusalText, 12> refusal_texts{{
    {"backlog", "the queue of its connection is growing, and too long for the call to finish in time"},
    {"overload", "its connection keeps sending more calls than the cluster can serve"},
    {"stall", "no write has completed for as long as the call may wait"},
    {"request_memory", "the memory for waiting requests is used up"},
    {"reply_memory", "its client leaves too many replies unread"},
    {"waiting_calls", "too many calls wait for locks or for worker threads"},
    {"workers", "the worker threads have too many jobs"},
    {"streams", "the member has too many watches, snapshots or connections of kvctl"},
    {"by_node", "the node behind etcd's API has refused it"},
    {"late_write", "the write would wait too long in the node's queue"},
    {"node_memory", "the node's memory for requests in flight is used up"},
    {"node_limit", "another limit of the node is reached"},
}};

[[nodiscard]] constexpr const RefusalText& text_of(Refusal reason) {
    return refusal_texts.at(static_cast<std::size_t>(reason));
}

}  // namespace kvbus
