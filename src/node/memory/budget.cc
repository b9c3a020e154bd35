#include "node/memory/budget.h"

#include <algorithm>

#include "wire/limits.h"

namespace kvbus::node {
namespace {

constexpr std::uint64_t mib = 1 << 20;
constexpr std::uint64_t beside_quota_min = 96 * mib;  // Covers the program and the smallest queues.
constexpr std::uint64_t headroom_min = 32 * mib;      // Applies even if the quota leaves less.
constexpr std::uint64_t saved_replies_max = 256 << 20;

// Program text takes a fixed amount. The kernel's page tables and socket buffers grow with the process.
constexpr std::uint64_t program_bytes = 28 * mib;
constexpr std::uint64_t kernel_divisor = 32;

// A limit is a fraction of some amount of memory, but no less than its user needs to make progress.
struct BudgetShare {
    std::uint64_t divisor;
    std::uint64_t bytes_min;
    std::uint64_t requests_min = 0;  // Number of requests of the maximum size that must fit.
};
// A full queue rejects or drops work, so the queues get most of the headroom: about two thirds together.
constexpr BudgetShare requests_share{10, 4 * mib, 2};
constexpr BudgetShare socket_queue_share{6, 8 * mib, 2};
constexpr BudgetShare watch_cache_share{8, 0, 4};  // Half of it must hold a value and its predecessor.
constexpr BudgetShare archive_queue_share{4, 0, 2};
// Limits that only cost speed. Together they get about a third of the headroom.
constexpr BudgetShare log_cache_share{16, 2 * mib};
constexpr BudgetShare uncommitted_share{24, 2 * mib};
constexpr BudgetShare history_block_share{64, mib / 2};
constexpr BudgetShare freed_share{8, 8 * mib};
constexpr BudgetShare holes_share{32, mib};
constexpr BudgetShare snapshot_pause_share{32, mib};  // One chunk must fit.
// Fractions of the total and of the quota, respectively.
constexpr BudgetShare range_reply_share{32, 2 * mib};  // Four ranges may be in progress at once.
constexpr BudgetShare saved_replies_share{4, 1};  // Most of the quota is for keys. 0 would mean no limit.

std::uint64_t ceiling_of(std::uint64_t total) {
    return total - std::min(total / 2, program_bytes + total / kernel_divisor);
}

std::uint64_t headroom_of(std::uint64_t total, std::uint64_t quota) {
    return std::max(ceiling_of(total), quota + headroom_min) - quota;
}

}  // namespace

// The state gets three quarters of a large machine, and at least one quarter of a small one.
std::uint64_t default_quota(std::uint64_t total) {
    return std::clamp(total - std::min(total, beside_quota_min), total / 4, total / 4 * 3);
}

MemoryBudget divide_memory(std::uint64_t total, std::uint64_t quota, std::uint64_t request_bytes_max) {
    MemoryBudget budget{.total = total, .saved_replies = saved_replies_max};
    if (quota == 0) return budget;
    const std::uint64_t request = request_bytes_max + 2 * wire::limits::request_margin;
    const auto lower_to = [request](std::uint64_t& limit, std::uint64_t whole, BudgetShare share) {
        limit =
            std::min(limit, std::max({whole / share.divisor, share.bytes_min, share.requests_min * request}));
    };
    lower_to(budget.saved_replies, quota, saved_replies_share);

    // A quota above the machine's memory counts on swap, so nothing is rejected before the quota is reached.
    if (total > quota) {
        const std::uint64_t headroom = budget.headroom = headroom_of(total, quota);
        budget.ceiling = ceiling_of(total);
        lower_to(budget.requests, headroom, requests_share);
        lower_to(budget.socket_queue, headroom, socket_queue_share);
        lower_to(budget.range_reply, total, range_reply_share);
        lower_to(budget.watch_cache, headroom, watch_cache_share);
        lower_to(budget.archive_queue, headroom, archive_queue_share);
    }

    // A low quota asks for a small process, so caches are sized for the machine whose default quota it is.
    const std::uint64_t implied = quota + std::max(quota / 3, beside_quota_min);
    const std::uint64_t spare = headroom_of(total > quota ? std::min(total, implied) : implied, quota);
    lower_to(budget.log_cache, spare, log_cache_share);
    lower_to(budget.uncommitted, spare, uncommitted_share);
    lower_to(budget.history_block, spare, history_block_share);
    lower_to(budget.freed, spare, freed_share);
    lower_to(budget.holes, spare, holes_share);
    auto& [pause, throttle, abandon] = budget.snapshot_queue;
    // Each further stage has twice the share of the one before, and lies a few chunks above it.
    constexpr std::uint64_t throttle_divisor = 16, abandon_divisor = 8;
    // A write usually forces out the value that it replaces, and two of the history that it releases.
    // Releasing a run of creations frees little and forces out many, which may abandon the snapshot.
    constexpr std::uint64_t values_per_write = 3;
    const std::uint64_t forced_out = values_per_write * (budget.uncommitted + request_bytes_max);
    lower_to(pause, spare, snapshot_pause_share);
    lower_to(throttle, spare, {throttle_divisor, pause + 3 * mib});
    abandon = throttle + std::max(spare / abandon_divisor, forced_out + 4 * mib);
    return budget;
}

}  // namespace kvbus::node
