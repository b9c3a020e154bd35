#include "kvctl/monitor/status_figures.h"

#include <algorithm>
#include <cctype>
#include <map>

#include "kvctl/text_forms.h"
#include "wire/schema/status.h"

namespace kvbus::kvctl {
namespace {

StatusFigure figure_named(std::string_view wire_name) {
    // Scripts know these under other names.
    static const std::map<std::string_view, StatusFigure> established = {
        {"last", {"Last", "lastIndex"}},
        {"durable", {"Durable", "durableIndex"}},
        {"disk_free_bytes", {"DiskFree", "diskFree"}},
        {"cpu_us", {"CPUMicroseconds", "cpuMicroseconds"}},
        {"rss_peak_bytes", {"PeakMemory", "peakMemory"}},
        {"uptime_ms", {"UptimeMilliseconds", "uptimeMilliseconds"}},
        {"compacted", {"CompactRevision", "compactRevision"}},
        {"snapshot_bytes", {"SnapshotSize", "snapshotSize"}},
        {"memory_limit_bytes", {"MemoryLimit", "memoryLimit"}},
    };
    if (established.contains(wire_name)) return established.at(wire_name);
    std::string name;
    for (char previous = '_'; const char letter : wire_name) {
        if (letter != '_') name += previous == '_' ? static_cast<char>(std::toupper(letter)) : letter;
        previous = letter;
    }
    return {name, wire_name.front() + name.substr(1)};
}

struct FigureCollector : wire::Visitor {
    std::vector<StatusFigure> figures;

    void add(std::string_view name, std::string value, bool is_text = false) {
        if (name == "version" || name == "disk_bytes" || name == "is_learner") return;  // among etcdctl's
        StatusFigure& figure = figures.emplace_back(figure_named(name));
        figure.value = std::move(value);
        figure.is_text = is_text;
    }
    void operator()(std::string_view name, std::uint64_t number) {
        // A hash is text: a JSON number of its size loses digits in many readers.
        if (name.ends_with("_hash")) return add(name, hex_number(number), true);
        add(name, std::to_string(number));
    }
    void operator()(std::string_view name, Revision revision) { add(name, std::to_string(revision.value)); }
    void operator()(std::string_view name, bool flag) { add(name, flag ? "true" : "false"); }
    void operator()(std::string_view name, wire::Text<const std::string> text) {
        add(name, text.value, true);
    }
    void operator()(std::string_view name, const auto& value, wire::Metric /*metric*/) {
        (*this)(name, value);
    }
    // Only scalar fields are printed.
    void operator()(std::string_view /*name*/, const Latencies& /*histogram*/) {}
    template <class Items>
    void operator()(std::string_view /*name*/, wire::List<Items> /*list*/) {}
};

}  // namespace

std::vector<StatusFigure> status_figures(const wire::NodeStatus& node) {
    FigureCollector collector;
    wire::fields(collector, node);
    // Bad frames are printed beside bad connections.
    const auto at = [&](const char* name) {
        return std::ranges::find(collector.figures, name, &StatusFigure::fields_name);
    };
    std::rotate(at("BadClientFrames"), at("Elections"), at("BadClientConnections"));
    return std::move(collector.figures);
}

}  // namespace kvbus::kvctl
