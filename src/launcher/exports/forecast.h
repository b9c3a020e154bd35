// Estimates the time and the space that an export takes, so that a stop begins none that cannot finish. Pure.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>

#include <kvbus/error.h>

#include "base/disk/plan.h"
#include "base/time.h"
#include "machine/machine.h"

namespace kvbus::launcher {

struct ExportSize {
    std::uint64_t bytes = 0;
    std::uint64_t keys = 0;

    [[nodiscard]] static ExportSize of(const machine::Machine& machine) {
        constexpr std::uint64_t bytes_per_key = 64;  // A record has an element, a revision and its fields.
        return {machine.bytes() + machine.history_bytes() + machine.key_count() * bytes_per_key,
                machine.key_count()};
    }
};

// Errors: no_space.
[[nodiscard]] inline Result<void> check_space(std::uint64_t bytes, std::uint64_t free_bytes) {
    const std::uint64_t needed = free_bytes_for_export(bytes);
    if (free_bytes >= needed) return {};
    return Error{Code::no_space,
                 "the export needs " + std::to_string((needed >> 20) + 1) + " MiB of free disk space"};
}

// No disk that can run a member is slower, so a state that is exported in time at this rate needs no probe.
constexpr double slowest_disk_rate = 10e6;

// `disk_rate` is in bytes a second. Errors: timeout, with the remedy.
[[nodiscard]] inline Result<void> check_duration(const ExportSize& size, double disk_rate, Duration timeout) {
    constexpr double encoding_rate = 2e9, keys_per_second = 1e6;  // One core checks and encodes so much.
    const auto bytes = static_cast<double>(size.bytes);
    const std::chrono::duration<double> time(bytes / disk_rate + bytes / encoding_rate +
                                             static_cast<double>(size.keys) / keys_per_second);
    if (time <= timeout) return {};
    return Error{Code::timeout, "an export of " + std::to_string(size.bytes >> 20) +
                                    " MiB would take about " +
                                    std::to_string(std::chrono::ceil<std::chrono::seconds>(time).count()) +
                                    " s on this disk, which is longer than --export-db-timeout"};
}

// Whether a running export that has written `done` of `total` bytes in `elapsed` is clearly too slow.
[[nodiscard]] inline bool will_miss_deadline(std::uint64_t done, std::uint64_t total, Duration elapsed,
                                             Duration allowed) {
    constexpr int first_share = 10;  // Before this share of the time has passed, one stall would mislead.
    constexpr double margin = 1.5;
    if (elapsed > allowed) return true;
    return elapsed > allowed / first_share &&
           static_cast<double>(elapsed.count()) * static_cast<double>(total) >
               margin * static_cast<double>(allowed.count()) * static_cast<double>(done);
}

}  // namespace kvbus::launcher
