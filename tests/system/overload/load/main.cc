// overload_load ENDPOINT CONNECTIONS VALUE_BYTES TIMEOUT_MS PHASE...
//
//   rate:CALLS_A_SECOND:SECONDS
//   mixed:CALLS_A_SECOND:SECONDS      a get follows each put
//   parallel:CALLS_IN_FLIGHT:SECONDS
//   control:CALLS_IN_FLIGHT:ENDPOINT  begins a closed loop at a second cluster, which lasts to the end
//   times:FACTOR:SECONDS              a multiple of that loop's rate in the previous second
//
// For each second it prints a line of JSON: the outcomes of the calls that ended in it, the median and
// longest latency of the calls that began in it, and the successful calls of the control.
#include <algorithm>
#include <atomic>
#include <chrono>
#include <cmath>
#include <iostream>
#include <map>
#include <mutex>
#include <sstream>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "base/clock.h"
#include "system/overload/load/load.h"

namespace kvbus::overload {
namespace {

using Seconds = std::chrono::duration<double>;

constexpr std::size_t keys = 64;
constexpr Duration step = std::chrono::milliseconds{1};

class Load {
  public:
    explicit Load(const Plan& plan, Instant began = monotonic_now())
        : plan_(plan),
          sender_(plan.endpoint.find("://") != std::string::npos ? native_sender(plan) : etcd_sender(plan)),
          began_(began) {}

    void run_phase(const std::string& phase) {
        std::string kind, rest;
        double amount = 0;
        char colon = 0;
        std::istringstream words(phase);
        std::getline(words, kind, ':') >> amount >> colon >> rest;
        if (kind == "control") return begin_control(rest, static_cast<std::size_t>(amount));

        Instant last = monotonic_now();
        const Instant end = last + std::chrono::ceil<Duration>(Seconds(std::stod(rest)));
        for (double due = 0; last < end; sender_->run(step)) {
            const Instant now = monotonic_now();
            const double rate =
                kind == "times" ? amount * control_->succeeded_in(number_of(now) - 1) : amount;
            due += rate * Seconds(std::min(now, end) - std::exchange(last, now)).count();
            if (kind == "parallel") due = amount - static_cast<double>(in_flight_);
            const auto calls = static_cast<std::int64_t>(std::ceil(due));
            due -= static_cast<double>(calls);
            for (std::int64_t count = 0; count < calls; ++count)
                start(kind == "mixed" && calls_ % 2 == 1);
        }
    }

    void report() {
        control_thread_ = {};
        await_calls();
        const std::lock_guard lock(mutex_);
        for (auto& [number, second] : seconds_) {
            std::ranges::sort(second.latencies);
            const auto at = [&all = second.latencies](std::size_t index) {
                return all.empty() ? 0 : to_milliseconds(all[index]);
            };
            std::cout << R"({"second": )" << number << R"(, "median_ms": )" << at(second.latencies.size() / 2)
                      << R"(, "longest_ms": )" << at(second.latencies.size() - 1) << R"(, "control": )"
                      << (control_ ? control_->succeeded_in(number) : 0) << R"(, "outcomes": {"ok": )"
                      << second.succeeded;
            for (const auto& [outcome, count] : second.failures)
                std::cout << ", \"" << outcome << "\": " << count;
            std::cout << "}}\n";
        }
    }

  private:
    struct Second {
        std::uint64_t succeeded = 0;
        std::map<std::string, std::uint64_t> failures;
        std::vector<Duration> latencies;
    };

    void begin_control(const std::string& endpoint, std::size_t in_flight) {
        Plan plan = plan_;
        plan.endpoint = endpoint;
        control_ = std::make_unique<Load>(plan, began_);
        control_thread_ = std::jthread([&load = *control_, in_flight](const std::stop_token& stop) {
            for (; !stop.stop_requested(); load.sender_->run(step))
                for (std::size_t count = load.in_flight_; count < in_flight; ++count)
                    load.start(false);
            load.await_calls();
        });
    }

    void await_calls() {
        while (in_flight_ > 0)
            sender_->run(step);
    }

    void start(bool is_get) {
        const std::string key = "load/" + std::to_string(++calls_ % keys);
        ++in_flight_;
        OnEnd on_end = [this, began = monotonic_now()](const std::string& outcome) {
            const Instant now = monotonic_now();
            const std::lock_guard lock(mutex_);
            ++(outcome == "ok" ? second_of(now).succeeded : second_of(now).failures[outcome]);
            second_of(began).latencies.push_back(now - began);
            --in_flight_;
        };
        is_get ? sender_->get(key, std::move(on_end)) : sender_->put(key, std::move(on_end));
    }

    [[nodiscard]] std::int64_t number_of(Instant time) const { return to_milliseconds(time - began_) / 1000; }
    Second& second_of(Instant time) { return seconds_[number_of(time)]; }

    [[nodiscard]] double succeeded_in(std::int64_t second) {
        const std::lock_guard lock(mutex_);
        return static_cast<double>(seconds_[second].succeeded);
    }

    Plan plan_;
    std::mutex mutex_;
    std::map<std::int64_t, Second> seconds_;
    std::atomic<std::size_t> in_flight_ = 0;
    std::size_t calls_ = 0;
    std::unique_ptr<Sender> sender_;
    Instant began_;
    std::unique_ptr<Load> control_;
    std::jthread control_thread_;
};

}  // namespace
}  // namespace kvbus::overload

int main(int argc, char** argv) {
    const std::vector<std::string> words(argv + 1, argv + argc);
    kvbus::overload::Load load({words.at(0), std::stoul(words.at(1)), std::stoul(words.at(2)),
                                std::chrono::milliseconds{std::stol(words.at(3))}});
    for (std::size_t phase = 4; phase < words.size(); ++phase)
        load.run_phase(words[phase]);
    load.report();
}
