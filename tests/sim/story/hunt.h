// Searches for a run that shows a mutant's bug, and then for one that shows it in fewer sentences. A run
// counts only if the same plan passes without the mutant. Called from a process with one thread.
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <optional>
#include <string>

#include "base/mutant.h"
#include "base/time.h"
#include "sim/plan.h"

namespace kvbus::sim {

struct Hunt {
    Mutant mutant = Mutant::none;
    std::optional<Plan> kept;  // This plan has found the bug before, and is tried with many seeds.
    unsigned jobs = 1;
    Duration search_max = std::chrono::seconds{45};
    Duration shorten_max = std::chrono::seconds{12};
    std::size_t sentences_enough = 30;
    std::function<void(const std::string&)> progress = [](const std::string&) {};  // a line for a person
};

struct Prey {
    Plan plan;
    std::size_t sentences = 0;
};

[[nodiscard]] std::optional<Prey> hunt(const Hunt& hunt);

}  // namespace kvbus::sim
