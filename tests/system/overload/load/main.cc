// overload_load ENDPOINT CONNECTIONS VALUE_BYTES TIMEOUT_MS PHASE...
//
// A phase is rate:CALLS_A_SECOND:SECONDS, mixed:CALLS_A_SECOND:SECONDS with a get after each put, or
// parallel:CALLS_IN_FLIGHT:SECONDS. For each second it prints a line of JSON: the outcomes of the calls that
// ended in it, and the median and longest latency of the calls that began in it.
#include <algorithm>
#include <atomic>
#include <chrono>
#include <iostream>
#include <map>
#include <mutex>
#include <sstream>
#include <string>
#include <vector>

#include "base/clock.h"
#include "system/overload/load/load.h"

namespace kvbus::overload {
namespace {

constexpr std::size_t keys = 64;
constexpr Duration step = std::chrono::milliseconds{1};

class Load {
  public:
    explicit Load(const Plan& plan)
        : sender_(plan.endpoint.find("://") != std::string::npos ? native_sender(plan) : etcd_sender(plan)) {}

    void run_phase(const std::string& phase) {
        std::string kind;
        double amount = 0, seconds = 0;
        char colon = 0;
        std::istringstream words(phase);
        std::getline(words, kind, ':') >> amount >> colon >> seconds;

        const Instant begin = monotonic_now();
        const auto elapsed = [begin] {
            return std::chrono::duration<double>(monotonic_now() - begin).count();
        };
        for (std::uint64_t started = 0; elapsed() < seconds;) {
            const double due = kind == "parallel"
                                   ? static_cast<double>(started) + amount - static_cast<double>(in_flight_)
                                   : amount * elapsed();
            for (; static_cast<double>(started) < due; ++started)
                start(kind == "mixed" && calls_ % 2 == 1);
            sender_->run(step);
        }
    }

    void report() {
        while (in_flight_ > 0)
            sender_->run(step);
        const std::lock_guard lock(mutex_);
        for (auto& [number, second] : seconds_) {
            std::ranges::sort(second.latencies);
            const auto at = [&all = second.latencies](std::size_t index) {
                return all.empty() ? 0 : to_milliseconds(all[index]);
            };
            std::cout << R"({"second": )" << number << R"(, "median_ms": )" << at(second.latencies.size() / 2)
                      << R"(, "longest_ms": )" << at(second.latencies.size() - 1)
                      << R"(, "outcomes": {"ok": )" << second.succeeded;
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

    Second& second_of(Instant time) { return seconds_[to_milliseconds(time - began_) / 1000]; }

    std::mutex mutex_;
    std::map<std::int64_t, Second> seconds_;
    std::atomic<std::size_t> in_flight_ = 0;
    std::size_t calls_ = 0;
    std::unique_ptr<Sender> sender_;
    Instant began_ = monotonic_now();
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
