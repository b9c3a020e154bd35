#include "kvctl/monitor/perf_verdict.h"

#include <algorithm>
#include <array>

#include "kvctl/go_duration.h"
#include "kvctl/json_object.h"
#include "kvctl/text_table.h"

namespace kvbus::kvctl {
namespace {

constexpr std::uint64_t throughput_percent_min = 90;
constexpr std::chrono::milliseconds p99_max{100}, slowest_max{500};

struct Criterion {
    bool passed;
    std::string title, measured, bound;  // for people
    std::string json_name, field_name;   // for scripts, with the number
    std::uint64_t number;
};

Criterion latency_criterion(const char* title, const char* json_name, const char* field_name,
                            Duration latency, Duration most) {
    const auto rounded = std::chrono::ceil<std::chrono::microseconds>(latency);
    return {latency <= most,
            title,
            format_duration(rounded),
            "at most " + format_duration(most),
            json_name,
            field_name,
            static_cast<std::uint64_t>(rounded.count())};
}

std::array<Criterion, 4> criteria_of(const PerfFigures& figures) {
    const std::uint64_t least = figures.rate * throughput_percent_min / 100;
    return {
        {{figures.throughput >= least, "Throughput", std::to_string(figures.throughput) + " writes/s",
          "at least " + std::to_string(least), "writes_per_second", "WritesPerSecond", figures.throughput},
         latency_criterion("99th percentile", "p99_us", "P99Us", figures.p99, p99_max),
         latency_criterion("Slowest write", "slowest_us", "SlowestUs", figures.slowest, slowest_max),
         {figures.errors == 0, "Error count", std::to_string(figures.errors), "at most 0", "errors", "Errors",
          figures.errors}}};
}

std::string verdict_word(bool passed) {
    return passed ? "PASS" : "FAIL";
}

std::string simple_verdict(const PerfFigures& figures) {
    std::string text;
    for (const Criterion& one : criteria_of(figures))
        text +=
            verdict_word(one.passed) + ": " + one.title + " is " + one.measured + " (" + one.bound + ")\n";
    return text + verdict_word(passes(figures)) + "\n";
}

std::string table_verdict(const PerfFigures& figures) {
    TextTable table({"CHECK", "MEASURED", "BOUND", "RESULT"});
    for (const Criterion& one : criteria_of(figures))
        table.add_row({one.title, one.measured, one.bound, verdict_word(one.passed)});
    return table.text();
}

std::string json_verdict(const PerfFigures& figures) {
    JsonObject object;
    for (const Criterion& one : criteria_of(figures))
        object.add_raw(one.json_name, std::to_string(one.number));
    return object.add_raw("pass", passes(figures) ? "true" : "false").text() + "\n";
}

std::string fields_verdict(const PerfFigures& figures) {
    std::string text;
    for (const Criterion& one : criteria_of(figures))
        text += json_string(one.field_name) + " : " + std::to_string(one.number) + "\n";
    return text + "\"Pass\" : " + (passes(figures) ? "true\n" : "false\n");
}

}  // namespace

bool passes(const PerfFigures& figures) {
    return std::ranges::all_of(criteria_of(figures), &Criterion::passed);
}

std::string verdict_text(const PerfFigures& figures, Format format) {
    switch (format) {
        case Format::simple:
            return simple_verdict(figures);
        case Format::table:
        case Format::wide:
            return table_verdict(figures);
        case Format::json:
        case Format::jsonl:
            return json_verdict(figures);
        case Format::fields:
            break;
    }
    return fields_verdict(figures);
}

}  // namespace kvbus::kvctl
