#include "http/exposition.h"

#include <iterator>

#include <fmt/format.h>

namespace kvbus::http {
namespace {

std::string in_seconds(std::uint64_t microseconds) {
    return fmt::format("{}", static_cast<double>(microseconds) / 1e6);
}

void add_line(std::string& text, std::string_view name, std::string_view labels, std::string_view value) {
    text.append(name);
    if (!labels.empty()) text.append("{").append(labels).append("}");
    text.append(" ").append(value).append("\n");
}

}  // namespace

void Exposition::describe(std::string_view name, std::string_view type, std::string_view help) {
    fmt::format_to(std::back_inserter(text), "# HELP {0} {1}\n# TYPE {0} {2}\n", name, help, type);
}

void Exposition::sample(std::string_view name, std::string_view labels, std::uint64_t value) {
    add_line(text, name, labels, std::to_string(value));
}

void Exposition::gauge(std::string_view name, std::string_view help, std::uint64_t value,
                       std::string_view labels) {
    describe(name, "gauge", help);
    sample(name, labels, value);
}

void Exposition::counter(std::string_view name, std::string_view help, std::uint64_t value) {
    describe(name, "counter", help);
    sample(name, {}, value);
}

void Exposition::seconds(std::string_view name, std::string_view labels, std::uint64_t microseconds) {
    add_line(text, name, labels, in_seconds(microseconds));
}

void Exposition::histogram(std::string_view name, std::string_view labels, const Latencies& latencies) {
    const std::string bucket_name = fmt::format("{}_bucket", name);
    std::uint64_t count = 0;
    for (std::size_t bucket = 0; bucket < Latencies::buckets; ++bucket) {
        count += bucket < latencies.counts.size() ? latencies.counts[bucket] : 0;
        const std::string bound =
            bucket + 1 == Latencies::buckets ? "+Inf" : in_seconds(Latencies::first_us << bucket);
        sample(bucket_name, fmt::format("{}{}le=\"{}\"", labels, labels.empty() ? "" : ",", bound), count);
    }
    seconds(fmt::format("{}_sum", name), labels, latencies.sum_us);
    sample(fmt::format("{}_count", name), labels, count);
}

}  // namespace kvbus::http
