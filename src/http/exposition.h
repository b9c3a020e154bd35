// Writes metrics in Prometheus' text format. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include <kvbus/status.h>

namespace kvbus::http {

// `labels` is empty or like a="1",b="2". No value of ours needs an escape.
struct Exposition {
    std::string text;

    void describe(std::string_view name, std::string_view type, std::string_view help);
    void sample(std::string_view name, std::string_view labels, std::uint64_t value);
    // These two describe a metric, and add its only sample.
    void gauge(std::string_view name, std::string_view help, std::uint64_t value,
               std::string_view labels = {});
    void counter(std::string_view name, std::string_view help, std::uint64_t value);
    void seconds(std::string_view name, std::string_view labels, std::uint64_t microseconds);
    void histogram(std::string_view name, std::string_view labels, const Latencies& latencies);
};

}  // namespace kvbus::http
