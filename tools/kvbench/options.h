// What kvbench was asked to do. Plain values, checked by parse_options(): every number is in its range.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "kvbench/plan.h"

namespace kvbus::bench {

enum class Target { leader, all };
enum class Fault { kill, stop };  // SIGKILL closes the leader's connections; after SIGSTOP it is only silent

[[nodiscard]] std::string_view name_of(Workload workload);
[[nodiscard]] std::string_view name_of(Fault fault);

struct Options {
    Workload workload = Workload::put;
    std::vector<std::string> endpoints;  // empty: those of the key file
    std::string key_file;
    Target target = Target::leader;
    std::uint32_t clients = 64;     // operations in flight, over all connections; at least one each
    std::uint32_t connections = 0;  // 0: one to each target
    std::uint64_t keys = 100'000;
    std::uint64_t value_size = 256;
    std::string prefix;
    std::uint64_t rate = 0;  // 0: a closed loop
    Duration tick = Plan{}.tick;
    Duration seconds = std::chrono::seconds{6};
    Duration warm_up = std::chrono::milliseconds{1500};
    std::uint32_t runs = 1;
    bool preload = true;
    bool json = false;
    std::string plot;  // a path; empty: no plot

    // Each of these belongs to one workload.
    std::uint32_t read_percent = 90;
    std::uint64_t range_size = 100;
    std::uint32_t watchers = 100;
    std::uint32_t locks = 1;
    Fault fault = Fault::kill;
    std::string kvd;  // a path; empty: beside kvbench
    std::uint16_t base_port = 21'370;
};

[[nodiscard]] Plan plan_of(const Options& options);  // without connections and leases

constexpr int exit_failure = 1;
constexpr int exit_bad_arguments = 128;

// The options, or the exit code when there is nothing more to do: help was asked for, or a flag was wrong and
// said so in one line on stderr.
[[nodiscard]] std::variant<Options, int> parse_options(int argc, const char* const* argv);

}  // namespace kvbus::bench
