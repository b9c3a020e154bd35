// Counts and logs the calls that are refused for load, and keeps the recent peaks of waiting. Any thread.
#pragma once

#include <algorithm>
#include <array>
#include <atomic>
#include <cstdint>
#include <mutex>
#include <string>
#include <utility>

#include "base/log.h"
#include "base/queues/refusal.h"

namespace kvbus {

class OverloadLog {
  public:
    // A figure is recent for one to two of these periods. Each reason gets one line of the log in a period.
    static constexpr Duration period = std::chrono::seconds{5};

    struct Figures {
        std::array<std::uint64_t, refusal_texts.size()> refusals{}, recent_refusals{};  // by Refusal
        std::uint64_t wait_us = 0;        // the longest recent wait in a queue
        std::uint64_t busy_permille = 0;  // the highest recent utilization of a thread
    };

    explicit OverloadLog(std::string subject) : subject_(std::move(subject)) {}

    // `describe` names the call and its client. It runs only if tick() will log the refusal.
    void note_refusal(Refusal reason, const auto& describe) {
        Reason& of = reasons_.at(static_cast<std::size_t>(reason));
        of.count.fetch_add(1, std::memory_order_relaxed);
        if (!of.wants_example.load(std::memory_order_relaxed) || !of.wants_example.exchange(false)) return;
        const std::lock_guard lock(mutex_);
        of.example = describe();
        has_example_ = true;
    }
    void note_wait(Duration wait) { wait_us_.note(static_cast<std::uint64_t>(to_microseconds(wait))); }
    void note_busy(std::uint64_t permille) { busy_permille_.note(permille); }

    // Call it soon after each refusal, and several times in a period.
    void tick(Instant now) {
        if (!has_example_.load(std::memory_order_relaxed) &&
            now < period_end_.load(std::memory_order_relaxed))
            return;
        const std::lock_guard lock(mutex_);
        if (has_example_.exchange(false)) log_examples();
        if (now < period_end_.load()) return;
        period_end_ = now + period;
        for (Reason& each : reasons_) {
            each.before_recent = std::exchange(each.before_period, each.count);
            each.wants_example = true;
        }
        wait_us_.rotate();
        busy_permille_.rotate();
    }

    void add_to(Figures& figures) const {
        const std::lock_guard lock(mutex_);
        for (std::size_t index = 0; index < reasons_.size(); ++index) {
            const std::uint64_t count = reasons_[index].count;
            figures.refusals[index] += count;
            figures.recent_refusals[index] += count - reasons_[index].before_recent;
        }
        figures.wait_us = std::max(figures.wait_us, wait_us_.recent());
        figures.busy_permille = std::max(figures.busy_permille, busy_permille_.recent());
    }

  private:
    struct Reason {
        std::atomic<std::uint64_t> count = 0;
        std::atomic<bool> wants_example = true;
        std::string example;  // not yet logged
        // The count at the last line of the log, at the start of this period, and of the one before.
        std::uint64_t logged = 0, before_period = 0, before_recent = 0;
    };

    // Two threads may overwrite each other's value, which the next value corrects.
    struct Peak {
        void note(std::uint64_t value) {
            if (value > current.load(std::memory_order_relaxed))
                current.store(value, std::memory_order_relaxed);
        }
        void rotate() { previous = current.exchange(0); }
        [[nodiscard]] std::uint64_t recent() const { return std::max(previous, current.load()); }

        std::atomic<std::uint64_t> current = 0;
        std::uint64_t previous = 0;
    };

    void log_examples() {
        for (std::size_t index = 0; index < reasons_.size(); ++index) {
            Reason& each = reasons_[index];
            if (each.example.empty()) continue;
            const std::uint64_t count = each.count;
            const auto& [label, cause] = refusal_texts[index];
            log_warn(subject_ + " refuses " + std::exchange(each.example, {}) + ": " + std::string(cause) +
                     " (reason " + std::string(label) + "; " +
                     std::to_string(count - std::exchange(each.logged, count)) +
                     " since the last such line)");
        }
    }

    const std::string subject_;
    mutable std::mutex mutex_;  // for all fields that are not atomic
    std::array<Reason, refusal_texts.size()> reasons_;
    std::atomic<bool> has_example_ = false;
    std::atomic<Instant> period_end_{};
    Peak wait_us_, busy_permille_;
};

}  // namespace kvbus
