// A process whose free memory changes at random until the faults of a plan end.
#pragma once

#include <cstdint>

#include "base/random.h"
#include "node/node.h"
#include "sim/agenda.h"
#include "sim/plan.h"

namespace kvbus::sim {

class ScarceMemory final : public node::ProcessMemory {
  public:
    ScarceMemory(const Plan& plan, const Agenda& agenda, NodeId node)
        : plan_(plan), agenda_(agenda), random_(plan.seed * 977 + node.value) {}

    [[nodiscard]] node::Config applied_to(node::Config config) {
        config.history_age_min = std::chrono::microseconds{plan_.history_age_us_min};
        if (plan_.scarce_memory == 0) {
            config.memory.snapshot_queue.throttle = config.memory.snapshot_queue.abandon = UINT64_MAX;
            return config;
        }
        config.memory.holes = 0;
        config.memory.total = 4;
        if (plan_.scarce_memory == 1) return config;
        config.memory_limit_bytes = config.memory.ceiling = ceiling;
        config.memory.headroom = headroom;
        config.process_memory = this;
        return config;
    }

    [[nodiscard]] std::uint64_t measure(std::uint64_t /*in_use*/, bool /*is_under_pressure*/) override {
        if (agenda_.now() - Instant{} >= std::chrono::microseconds{plan_.duration_us}) return 0;
        if (agenda_.now() >= next_change_) {
            left_ = random_.between(1, headroom);
            // The history yields only to a pressure that has lasted for seconds.
            const std::uint64_t lasts_ms_max = random_.chance(0.05) ? 8000 : 100;
            next_change_ = agenda_.now() + std::chrono::milliseconds{random_.below(lasts_ms_max)};
        }
        return ceiling - left_;
    }
    void return_freed() override {}

  private:
    static constexpr std::uint64_t ceiling = 1 << 30;
    static constexpr std::uint64_t headroom = 16 << 10;

    const Plan& plan_;
    const Agenda& agenda_;
    Random random_;
    std::uint64_t left_ = headroom;
    Instant next_change_;
};

}  // namespace kvbus::sim
