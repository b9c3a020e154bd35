#include "etcd/limits/shared_limits.h"

#include <algorithm>

#include "etcd/limits/quota.h"

namespace kvbus::etcd {
namespace {

constexpr std::size_t share_bytes_min = 4 << 20;
// A request in flight, or a watch's key, has copies in the session, the pipe, the node and the log.
constexpr std::size_t copies_in_flight = 4;
// A password hash takes 19 MiB, and a page up to 16 MiB in each of three forms.
constexpr std::size_t bytes_per_worker = 96 << 20;

}  // namespace

// Half is for large replies, and a quarter for each direction of the connections. The connections slow down
// when they have used a quarter of their shares, which leaves room for the smaller shares.
BufferShares divide_buffers(std::uint64_t available, std::size_t request_bytes_max,
                            std::size_t reply_memory) {
    // The largest request must fit before a share becomes scarce, and the largest record must fit as base64.
    const std::size_t least = std::max(share_bytes_min, Quota::scarce_divisor * request_bytes_max);
    const std::size_t json_record_bytes = request_bytes_max * 3 / 2, quarter = available / 4;
    const std::size_t large_replies =
        reply_memory == 0 ? available / 2 : std::min<std::size_t>(reply_memory, available);
    return {.large_replies = std::max({large_replies, share_bytes_min, json_record_bytes}),
            .unsent = std::max(quarter, least),
            .held = std::clamp(quarter, least, held_by_all_max),
            .admitted = std::clamp(quarter / copies_in_flight, share_bytes_min / 2, admitted_bytes_max),
            .waiting = std::min(std::max(quarter / copies_in_flight, least), waiting_bytes_max),
            .watch_keys = std::min(quarter / copies_in_flight, watch_key_bytes_max),
            .workers = std::clamp<std::size_t>(available / bytes_per_worker, 1, workers_max)};
}

}  // namespace kvbus::etcd
