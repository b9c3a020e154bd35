#include "node/memory/budget.h"

#include <algorithm>

#include "wire/limits.h"

namespace kvbus::node {
namespace {

constexpr std::uint64_t mib = 1 << 20;
constexpr std::uint64_t beside_quota_min = 96 * mib;
constexpr std::uint64_t headroom_min = 32 * mib;
constexpr std::uint64_t saved_replies_max = 256 << 20;

// The rest is for program text, and for the kernel's page tables and socket buffers.
std::uint64_t ceiling_of(std::uint64_t total) {
    return total - std::min(total / 2, 28 * mib + total / 32);
}

std::uint64_t headroom_of(std::uint64_t total, std::uint64_t quota) {
    return std::max(ceiling_of(total), quota + headroom_min) - quota;
}

void lower_to(std::uint64_t& limit, std::uint64_t share, std::uint64_t least) {
    limit = std::min(limit, std::max(share, least));
}

}  // namespace

std::uint64_t default_quota(std::uint64_t total) {
    return std::clamp(total - std::min(total, beside_quota_min), total / 4, total / 4 * 3);
}

MemoryBudget divide_memory(std::uint64_t total, std::uint64_t quota, std::uint64_t request_bytes_max) {
    MemoryBudget budget{.total = total, .saved_replies = saved_replies_max};
    if (quota == 0) return budget;
    lower_to(budget.saved_replies, quota / 4, 1);

    // A quota above the machine's memory counts on swap, so nothing is rejected before the quota is reached.
    if (total > quota) {
        const std::uint64_t request = request_bytes_max + 2 * wire::limits::request_margin;
        const std::uint64_t headroom = budget.headroom = headroom_of(total, quota);
        budget.ceiling = ceiling_of(total);
        lower_to(budget.requests, headroom / 10, std::max(2 * request, 4 * mib));
        lower_to(budget.socket_queue, headroom / 6, std::max(2 * request, 8 * mib));
        lower_to(budget.range_reply, total / 32, 2 * mib);
        lower_to(budget.watch_cache, headroom / 8, 4 * request);
        lower_to(budget.archive_queue, headroom / 4, 2 * request);
    }

    // A low quota on a large machine asks for a small process, as on the machine whose default it is.
    const std::uint64_t implied = quota + std::max(quota / 3, beside_quota_min);
    const std::uint64_t spare = headroom_of(total > quota ? std::min(total, implied) : implied, quota);
    lower_to(budget.log_cache, spare / 16, 2 * mib);
    lower_to(budget.uncommitted, spare / 24, 2 * mib);
    lower_to(budget.freed, spare / 8, 8 * mib);
    lower_to(budget.holes, spare / 32, mib);
    auto& [pause, throttle, abandon] = budget.snapshot_queue;
    lower_to(pause, spare / 32, mib);
    lower_to(throttle, spare / 16, pause + 3 * mib);
    // A write usually forces out three values: the one that it replaces, and two of the history that it
    // releases. Releasing a run of creations frees little and forces out many, which may abandon the
    // snapshot.
    abandon = throttle + std::max(spare / 8, 3 * (budget.uncommitted + request_bytes_max) + 4 * mib);
    return budget;
}

}  // namespace kvbus::node
