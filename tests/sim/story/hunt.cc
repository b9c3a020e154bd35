#include "sim/story/hunt.h"

#include <sstream>

#include <fmt/format.h>

#include "base/clock.h"
#include "sim/campaign.h"
#include "sim/shrink.h"
#include "sim/story/apart.h"
#include "sim/story/small_plans.h"

namespace kvbus::sim {
namespace {

using namespace std::chrono_literals;
using PlanOfSeed = std::function<Plan(std::uint64_t)>;

constexpr Duration hunt_round = 1s;    // between two lines of progress
constexpr Duration hunt_run_max = 5s;  // a longer run is nothing to watch

// The plan ends with its finding. Nothing when it has none, or has one without the mutant too.
std::optional<Prey> measure(const Plan& plan, Mutant mutant, std::size_t sentences_max) {
    const auto shown = record_apart(
        plan, mutant,
        [](const recording::Recording& recording) {
            return recording.finding.empty()
                       ? ""
                       : fmt::format("{} {}", recording.sentences.size(), recording.end);
        },
        hunt_run_max);
    Prey prey{plan};
    std::int64_t end_us = 0;
    if (!shown.ok() || !(std::istringstream{*shown} >> prey.sentences >> end_us)) return std::nullopt;
    if (prey.sentences > sentences_max) return std::nullopt;
    Plan shorter = ending_at(plan, std::chrono::microseconds{end_us} + 1ms);
    if (shorter != plan && !failure_of(shorter, mutant, hunt_run_max).empty()) prey.plan = std::move(shorter);
    if (!failure_of(prey.plan, Mutant::none, hunt_run_max).empty()) return std::nullopt;
    return prey;
}

// Tries plans on all cores for one round, or until one fails. Each round goes on where the last one ended.
class Rounds {
  public:
    explicit Rounds(const Hunt& hunt) : hunt_(hunt) {}

    std::optional<Prey> next(const PlanOfSeed& plan_of, std::size_t sentences_max = SIZE_MAX) {
        const CampaignResult result = run_campaign({.first = tried_ + 1,
                                                    .plan = plan_of,
                                                    .wall_max = hunt_round,
                                                    .hang_after = hunt_run_max,
                                                    .jobs = hunt_.jobs,
                                                    .mutant = hunt_.mutant,
                                                    .show_progress = false});
        tried_ += result.totals.seeds;
        for (const Failure& failure : result.failures) {
            if (failure.text.starts_with(hang_text)) continue;
            if (auto prey = measure(plan_of(failure.seed), hunt_.mutant, sentences_max)) return prey;
        }
        return std::nullopt;
    }
    [[nodiscard]] std::uint64_t tried() const { return tried_; }

  private:
    const Hunt& hunt_;
    std::uint64_t tried_ = 0;
};

// Small plans first, whose stories are short from the beginning. Rare bugs need the large ones.
std::optional<Prey> search(const Hunt& hunt) {
    constexpr Duration small_only = 4s;
    const PlanOfSeed large = [&](std::uint64_t seed) {
        Plan plan = hunt.kept ? *hunt.kept : draw_plan(seed);
        plan.seed = seed;
        return plan;
    };
    Rounds small_rounds(hunt), large_rounds(hunt);
    const Instant begin = monotonic_now();
    for (Duration passed{}; passed < hunt.search_max; passed = monotonic_now() - begin) {
        auto prey = passed < small_only ? small_rounds.next(draw_small_plan) : large_rounds.next(large);
        const std::uint64_t tried = small_rounds.tried() + large_rounds.tried();
        if (prey) {
            hunt.progress(fmt::format("found after {} runs, in {} sentences", tried, prey->sentences));
            return prey;
        }
        hunt.progress(fmt::format("{} runs, and nothing is wrong yet", tried));
    }
    return std::nullopt;
}

}  // namespace

// Any change of a plan shifts all that follows, so this climbs by chance. A variation that is only as short
// as the best counts too: it leads elsewhere.
std::optional<Prey> hunt(const Hunt& hunt) {
    std::optional<Prey> best = search(hunt);
    Rounds rounds(hunt);
    const Instant end = monotonic_now() + hunt.shorten_max;
    while (best && best->sentences > hunt.sentences_enough && monotonic_now() < end) {
        auto prey = rounds.next([&](std::uint64_t seed) { return vary(best->plan, seed); }, best->sentences);
        if (!prey) continue;
        if (prey->sentences < best->sentences)
            hunt.progress(fmt::format("made shorter: {} sentences", prey->sentences));
        best = std::move(prey);
    }
    return best;
}

}  // namespace kvbus::sim
