#include "sim/shrink.h"

#include <algorithm>
#include <chrono>
#include <sstream>
#include <utility>

namespace kvbus::sim {
namespace {

using Fails = std::function<bool(const Plan&)>;

// Keeps `smaller` if it fails too.
bool keep(Plan& plan, Plan smaller, const Fails& fails) {
    if (smaller == plan || !contradiction_in(smaller).empty() || !fails(smaller)) return false;
    plan = std::move(smaller);
    return true;
}

bool leave_out_kinds(Plan& plan, const Fails& fails) {
    bool any = false;
    for (std::size_t kind = 0; kind < fault_kinds; ++kind) {
        Plan without = plan;
        std::erase_if(without.faults,
                      [&](const Fault& fault) { return static_cast<std::size_t>(fault.kind) == kind; });
        any |= keep(plan, std::move(without), fails);
    }
    return any;
}

// From the most to the least, for each what would be simplest.
bool simplify(Plan& plan, const Fails& fails) {
    // Spare nodes say whose members may change, and that is proved in another way.
    const std::uint64_t spares_min = changes_members(plan) ? 1 : 0;
    const std::pair<std::uint64_t Plan::*, std::vector<std::uint64_t>> fields[] = {
        {&Plan::nodes, {1, 3, 5}},
        {&Plan::spares, {spares_min, 2}},
        {&Plan::upgrade_us, {0}},
        {&Plan::clients, {0, 1, 2, 3}},
        {&Plan::raw_clients, {0, 1}},
        {&Plan::calls, {1, 2}},
        {&Plan::watchers, {0, 1}},
        {&Plan::candidates, {0, 2}},
        {&Plan::users, {0, 1}},
        {&Plan::increments, {0}},
        {&Plan::appends, {0}},
        {&Plan::edits, {0}},
        {&Plan::transactions, {0}},
        {&Plan::leases, {0}},
        {&Plan::compactions, {0}},
        {&Plan::keys, {1, 2}},
        {&Plan::replays, {0}},
        {&Plan::duplicates, {0}},
        {&Plan::loss, {0}},
        {&Plan::reorder, {0}},
        {&Plan::garbage, {0}},
        {&Plan::uncommitted_bytes_max, {64 << 20}},
        {&Plan::session_idle_us, {600'000'000}},
        {&Plan::clock_drift_ppm_max, {0}},
        {&Plan::ranges, {0}},
        {&Plan::removes, {0}},
        {&Plan::serializable, {0}},
        {&Plan::log_window_bytes, {65'536}},
        {&Plan::follower_window_bytes, {1 << 20}},
        {&Plan::append_bytes_max, {65'536}},
        {&Plan::in_flight_requests_max, {65'536}},
        {&Plan::write_window_bytes_min, {256 << 10}},
        {&Plan::snapshot_log_bytes, {0}},
        {&Plan::snapshot_log_percent, {50}},
        {&Plan::log_kept_bytes, {0}},
        {&Plan::snapshot_chunk_bytes, {1 << 20}},
        {&Plan::snapshot_parts_per_turn, {256}},
        {&Plan::keys_per_part, {2048}},
        {&Plan::bulk_us, {0}},
        {&Plan::bandwidth, {0}},
    };
    bool any = false;
    for (const auto& [field, values] : fields) {
        for (const std::uint64_t value : values) {
            Plan simpler = plan;
            if (std::exchange(simpler.*field, value) == value) break;
            if (!keep(plan, std::move(simpler), fails)) continue;
            any = true;
            break;
        }
    }
    return any;
}

bool shorten(Plan& plan, const Fails& fails) {
    bool any = false;
    for (const std::uint64_t tenths : {1, 3, 5, 7, 9}) {
        Plan shorter = ending_at(plan, std::chrono::microseconds{plan.duration_us * tenths / 10});
        if (!keep(plan, std::move(shorter), fails)) continue;
        any = true;
        break;
    }
    return any;
}

// Runs of faults or of acts, long ones first (Zeller's ddmin without the complements).
template <class List>
bool leave_out(Plan& plan, List Plan::*list, const Fails& fails) {
    bool any = false;
    for (std::size_t size = std::max<std::size_t>((plan.*list).size() / 2, 1); size > 0; size /= 2) {
        for (std::size_t first = 0; first < (plan.*list).size();) {
            Plan without = plan;
            const auto begin = (without.*list).begin() + static_cast<std::ptrdiff_t>(first);
            const auto left = static_cast<std::size_t>((without.*list).end() - begin);
            (without.*list).erase(begin, begin + static_cast<std::ptrdiff_t>(std::min(size, left)));
            if (keep(plan, std::move(without), fails)) {
                any = true;
            } else {
                first += size;
            }
        }
    }
    return any;
}

}  // namespace

std::string way_it_fails(std::string_view failure) {
    std::istringstream words{std::string{failure.substr(0, failure.find('\n'))}};
    std::string way;
    for (std::string word; words >> word;) {
        if (word.find_first_of("0123456789") != std::string::npos) continue;
        way += (way.empty() ? "" : " ") + word;
    }
    return way;
}

Plan ending_at(Plan plan, Duration end) {
    plan.duration_us = std::min(plan.duration_us, static_cast<std::uint64_t>(to_microseconds(end)));
    std::erase_if(plan.faults, [&](const Fault& fault) { return fault.at > end; });
    std::erase_if(plan.acts, [&](const Act& act) { return act.at > end; });
    return plan;
}

Plan shrink(Plan plan, const Fails& fails) {
    bool smaller = true;
    while (smaller) {
        smaller = leave_out_kinds(plan, fails);
        smaller |= simplify(plan, fails);
        smaller |= shorten(plan, fails);
        smaller |= leave_out(plan, &Plan::faults, fails);
        smaller |= leave_out(plan, &Plan::acts, fails);
    }
    return plan;
}

}  // namespace kvbus::sim
