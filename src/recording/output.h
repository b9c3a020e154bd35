// A recording as text for a terminal, and as JSON for the page of kvlab; tools/kvlab/README.md has the form.
// Pure functions.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "recording/recording.h"

namespace kvbus::recording {

// A moment at which the page stops, and explains.
struct Step {
    static constexpr Microseconds at_the_end = -1;
    Microseconds at = 0;
    std::string title, text, look, rule;
    friend bool operator==(const Step&, const Step&) = default;
};

// What the page knows of a run besides its recording.
struct Setting {
    std::string title, about, mutant;
    std::string story;  // plays the same run again; empty for a live cluster
    std::uint64_t nodes = 0, clients = 0;
    Microseconds election_timeout_max = 0;
    Microseconds acts_until = 0;  // After this time, the simulator heals all faults and runs its checks.
    std::vector<Microseconds> acts;
    std::vector<Step> steps;
};

// A line for each sentence, with its time in seconds. Its rule stands below it, indented.
[[nodiscard]] std::string to_text(const Recording& recording);
[[nodiscard]] std::string to_json(const Recording& recording, const Setting& setting);

// An array of objects whose members are all texts.
using Fields = std::vector<std::pair<std::string, std::string>>;
[[nodiscard]] std::string to_json(const std::vector<Fields>& objects);

}  // namespace kvbus::recording
