#include "sim/story/small_plans.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <utility>

namespace kvbus::sim {
namespace {

Duration from_us(std::uint64_t us) {
    return std::chrono::microseconds{us};
}

template <class List>
auto& any_of_list(Random& dice, List& list) {
    return list[dice.below(list.size())];
}

void keep_few_faults(Random& dice, Plan& plan) {
    std::vector<Fault> drawn = std::exchange(plan.faults, {});
    for (std::uint64_t count = dice.below(6); count > 0 && !drawn.empty(); --count) {
        Fault fault = any_of_list(dice, drawn);
        fault.at = from_us(dice.between(plan.election_us, plan.duration_us));
        fault.lasts = std::min(fault.lasts, from_us(dice.below(plan.duration_us)));
        plan.faults.push_back(fault);
    }
}

// All faults from one on come earlier, and so does the end.
void close_up(Random& dice, Plan& plan) {
    const std::size_t first = dice.below(plan.faults.size());
    const Duration gap = plan.faults[first].at - (first == 0 ? Duration{} : plan.faults[first - 1].at);
    const std::uint64_t saved_us = dice.between(0, static_cast<std::uint64_t>(to_microseconds(gap)));
    for (std::size_t i = first; i < plan.faults.size(); ++i)
        plan.faults[i].at -= from_us(saved_us);
    plan.duration_us -= std::min(saved_us, plan.duration_us);
}

void vary_faults(Random& dice, Plan& plan) {
    if (plan.faults.empty()) return;
    const FaultKind kind = any_of_list(dice, plan.faults).kind;
    switch (dice.below(6)) {
        case 0:
            plan.faults.erase(plan.faults.begin() +
                              static_cast<std::ptrdiff_t>(dice.below(plan.faults.size())));
            return;
        case 1:
            std::erase_if(plan.faults, [&](const Fault& fault) { return fault.kind == kind; });
            return;
        case 2:
            std::erase_if(plan.faults, [&](const Fault&) { return dice.chance(0.5); });
            return;
        case 3: {
            Fault& fault = any_of_list(dice, plan.faults);
            fault.lasts = from_us(static_cast<std::uint64_t>(to_microseconds(fault.lasts)) / 2);
            return;
        }
        default:
            return close_up(dice, plan);
    }
}

void vary_a_field(Random& dice, Plan& plan) {
    constexpr std::array counts{&Plan::clients,    &Plan::raw_clients,        &Plan::calls,
                                &Plan::watchers,   &Plan::candidates,         &Plan::spares,
                                &Plan::keys,       &Plan::snapshot_log_bytes, &Plan::log_kept_bytes,
                                &Plan::upgrade_us, &Plan::ttl_us_max,         &Plan::lease_ttl_us_min};
    constexpr std::array others{&Plan::plain,        &Plan::increments, &Plan::appends,     &Plan::edits,
                                &Plan::transactions, &Plan::leases,     &Plan::compactions, &Plan::loss,
                                &Plan::duplicates,   &Plan::replays,    &Plan::garbage,     &Plan::reorder};
    switch (dice.below(6)) {
        case 0:
            plan.*any_of_list(dice, others) = 0;
            return;
        case 1:
            plan.think_us = std::min(time_us_max, plan.think_us * dice.between(12, 30) / 10);
            return;
        case 2:
            plan.nodes = plan.nodes > 2 ? plan.nodes - 2 : plan.nodes;
            return;
        case 3:
            plan = ending_at(plan, from_us(plan.duration_us * dice.between(3, 9) / 10));
            return;
        default:
            plan.*any_of_list(dice, counts) /= 2;
    }
}

}  // namespace

Plan draw_small_plan(std::uint64_t seed) {
    Plan plan = draw_plan(seed);
    Random dice = stream(seed, Use::plan, 2);
    plan.nodes = dice.chance(0.9) ? 3 : 5;
    plan.spares = std::min<std::uint64_t>(plan.spares, 2);
    plan.duration_us = plan.election_us * dice.between(3, 12);
    plan.upgrade_us = std::min(plan.upgrade_us, dice.below(2) * plan.duration_us);
    plan.clients = std::min(plan.clients, dice.between(1, 2));
    plan.raw_clients = std::min(plan.raw_clients, dice.below(2));
    plan.watchers = std::min<std::uint64_t>(plan.watchers, 1);
    plan.candidates = std::min(plan.candidates, 2 * dice.below(2));
    plan.calls = 1;
    plan.keys = 1;
    plan.think_us = plan.duration_us / dice.between(2, 12);
    plan.value_bytes_max = 1;
    plan.lease_ttl_us_min = std::max<std::uint64_t>(plan.duration_us / dice.between(2, 8), 1000);
    plan.ttl_us_max = 2 * plan.lease_ttl_us_min;
    if (plan.snapshot_log_bytes > 0) plan.snapshot_log_bytes = dice.between(64, 512);
    plan.log_kept_bytes = 0;
    keep_few_faults(dice, plan);
    std::ranges::stable_sort(plan.faults, {}, &Fault::at);
    return plan;
}

Plan vary(Plan plan, std::uint64_t seed) {
    Random dice = stream(seed, Use::plan, 3);
    if (dice.chance(0.7)) plan.seed = seed;
    for (std::uint64_t count = dice.between(1, 4); count > 0; --count) {
        Plan varied = plan;
        if (dice.chance(0.5)) {
            vary_faults(dice, varied);
        } else {
            vary_a_field(dice, varied);
        }
        if (contradiction_in(varied).empty()) plan = std::move(varied);
    }
    return plan;
}

}  // namespace kvbus::sim
