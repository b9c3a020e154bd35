#include "kvbench/plot.h"

#include <algorithm>
#include <array>
#include <cmath>

#include <fmt/core.h>

#include "kvbench/chart.h"

namespace kvbus::bench {
namespace {

double seconds_in(Duration duration) {
    return std::chrono::duration<double>(duration).count();
}

// The place on a latency axis; not finite for 0, which stands for "no operation".
double log_of(Duration latency) {
    return std::log10(static_cast<double>(latency.count()));
}

std::string time_label(double seconds) {
    if (seconds == 0 || seconds >= 1) return fmt::format("{:g} s", seconds);
    return seconds >= 1e-3 ? fmt::format("{:g} ms", seconds * 1e3) : fmt::format("{:g} us", seconds * 1e6);
}

std::string count_label(double count) {
    if (count >= 1e6) return fmt::format("{:g}M", count / 1e6);
    return count >= 1e3 ? fmt::format("{:g}k", count / 1e3) : fmt::format("{:g}", count);
}

// From 0 to at least `highest`, which is positive, in steps of 1, 2 or 5 times a power of ten.
Axis linear_axis(double highest, int steps_max, std::string (*label)(double)) {
    double step = std::pow(10, std::floor(std::log10(highest / steps_max)));
    for (const double factor : {2.0, 2.5, 2.0})
        if (step * steps_max < highest) step *= factor;
    Axis axis;
    for (int i = 0; axis.empty() || axis.back().value < highest; ++i)
        axis.push_back({i * step, label(i * step)});
    return axis;
}

Axis latency_axis(const Histogram& latency) {
    const auto decade = [&](double q) {
        return static_cast<int>(
            log_of(std::max<Duration>(Duration{latency.quantile(q)}, std::chrono::microseconds{1})));
    };
    Axis axis;
    for (int power = decade(0); power <= decade(1) + 1; ++power)
        axis.push_back({static_cast<double>(power), time_label(std::pow(10, power) / 1e9)});
    return axis;
}

// Each step to the right is one more nine, as far as the number of operations can resolve.
Chart percentile_chart(const Histogram& latency) {
    constexpr std::array labels{"0%", "90%", "99%", "99.9%", "99.99%", "99.999%", "99.9999%"};
    constexpr int points = 240;
    Axis axis;
    for (std::uint64_t ops = 1; axis.size() < labels.size() && (axis.size() < 2 || ops <= latency.count());
         ops *= 10)
        axis.push_back({static_cast<double>(axis.size()), labels[axis.size()]});
    Series series;
    for (int i = 0; i <= points; ++i) {
        const double nines = axis.back().value * i / points;
        series.points.push_back({nines, log_of(Duration{latency.quantile(1 - std::pow(10, -nines))})});
    }
    return {"Latency by percentile", axis, latency_axis(latency), {series}};
}

std::string title_of(const Options& options) {
    std::string title = fmt::format("kvbench {}: ", name_of(options.workload));
    title += options.rate > 0 ? fmt::format("open loop at {}/s", options.rate)
                              : fmt::format("{} in flight", options.clients);
    if (options.workload == Workload::watch) title += fmt::format(", {} watchers", options.watchers);
    if (options.workload != Workload::lock) title += fmt::format(", {}-byte values", options.value_size);
    if (options.runs > 1) title += fmt::format(", {} runs", options.runs);
    return title;
}

}  // namespace

void Plot::add(const Run& run) {
    for (Sample sample : run.samples) {
        sample.at += elapsed_;
        samples_.push_back(sample);
    }
    latency_.add(run.tally.latency);
    elapsed_ += run.elapsed;
}

std::string Plot::svg(const Options& options) const {
    Series throughput, p50{"p50"}, p99{"p99"}, max{"max"};
    double peak = 1;
    for (const Sample& sample : samples_) {
        const double at = seconds_in(sample.at);
        throughput.points.push_back({at, sample.ops_per_second});
        p50.points.push_back({at, log_of(sample.p50)});
        p99.points.push_back({at, log_of(sample.p99)});
        max.points.push_back({at, log_of(sample.max)});
        peak = std::max(peak, sample.ops_per_second);
    }
    const Axis time =
        linear_axis(seconds_in(samples_.empty() ? elapsed_ : samples_.back().at), 12, time_label);
    const char* counted = options.workload == Workload::watch ? "Events per second" : "Operations per second";
    return svg_of(title_of(options), {{counted, time, linear_axis(peak, 6, count_label), {throughput}},
                                      {"Latency over time", time, latency_axis(latency_), {p50, p99, max}},
                                      percentile_chart(latency_)});
}

}  // namespace kvbus::bench
