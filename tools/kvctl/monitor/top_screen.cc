#include "kvctl/monitor/top_screen.h"

#include <array>
#include <cmath>
#include <cstdio>

#include "base/latencies.h"
#include "kvctl/monitor/diagnosis.h"
#include "kvctl/text/text_width.h"
#include "kvctl/text_forms.h"

namespace kvbus::kvctl {
namespace {

using TopRow = std::array<std::string, 10>;

std::string rounded(double number) {
    return std::to_string(std::llround(number));
}

std::string in_milliseconds(double ms) {
    std::array<char, 32> text{};
    std::snprintf(text.data(), text.size(), ms < 100 ? "%.1fms" : "%.0fms", ms);
    return ms > 0 ? text.data() : "-";
}

// The table has no borders, so that it fits 80 columns.
std::string aligned(const std::vector<TopRow>& rows) {
    std::array<std::size_t, std::tuple_size_v<TopRow>> widths{};
    for (const TopRow& row : rows)
        for (std::size_t at = 0; at < row.size(); ++at)
            widths.at(at) = std::max(widths.at(at), row.at(at).size());
    std::string text;
    for (const TopRow& row : rows) {
        for (std::size_t at = 0; at < row.size(); ++at) {
            const std::string padding(widths.at(at) - row.at(at).size(), ' ');
            if (at > 0) text += "  ";
            const bool is_left_aligned = at < 2;
            text += is_left_aligned ? row.at(at) + padding : padding + row.at(at);
        }
        text.erase(text.find_last_not_of(' ') + 1).append("\n");
    }
    return text;
}

std::string sparkline(const std::string& title, const std::deque<double>& values,
                      std::string (*in_words)(double)) {
    constexpr std::array bars{"▁", "▂", "▃", "▄", "▅", "▆", "▇", "█"};
    const double most = std::ranges::max(values);
    std::string line = title + " " + in_words(values.back()) + ", at most " + in_words(most) + "\n";
    for (const double value : values)
        line += bars.at(most > 0 ? static_cast<std::size_t>(std::lround(7 * value / most)) : 0);
    return line + "\n";
}

std::string lag_behind(const wire::NodeStatus* leader, NodeId node) {
    if (leader == nullptr) return "-";
    const auto peer = std::ranges::find(leader->peers, node, &PeerStatus::id);
    return peer == leader->peers.end() ? "-" : std::to_string(peer->lag);
}

std::string headline(const wire::NodeStatus* leader) {
    if (leader == nullptr) return "No leader\n\n";
    return "Leader " + leader->name + ", term " + std::to_string(leader->header.term) + ", revision " +
           std::to_string(leader->header.revision.value) + ", " + std::to_string(leader->keys) + " keys, " +
           std::to_string(leader->leases) + " leases\n\n";
}

}  // namespace

std::string TopScreen::next(const Survey& survey, std::size_t columns) {
    const wire::NodeStatus* leader = leader_in(survey);
    std::vector<TopRow> rows{
        {"NAME", "ROLE", "LAG", "REQ/S", "P99", "SYNC", "BUSY", "MEMORY", "FREE", "CONNS"}};
    double all_rates = 0;
    double worst_p99 = 0;
    for (const auto& [member, seen] : survey) {
        if (!seen) {
            rows.push_back({member.name, "no answer"});
            continue;
        }
        const wire::NodeStatus& node = seen->status;
        const Before now{node.uptime_ms, served_requests(node)};
        Before before = std::exchange(before_[member.id], now);
        if (before.uptime_ms > now.uptime_ms) before = {};
        const Latencies added = since(now.served, before.served);
        const double rate = 1000 * static_cast<double>(count_of(added)) /
                            static_cast<double>(std::max<std::uint64_t>(1, now.uptime_ms - before.uptime_ms));
        const double p99 =
            std::chrono::duration<double, std::milli>(quantile(added, 0.99).value_or(Duration{})).count();
        all_rates += rate;
        worst_p99 = std::max(worst_p99, p99);
        rows.push_back({member.name, node.is_learner ? "learner" : node.role, lag_behind(leader, member.id),
                        rounded(rate), in_milliseconds(p99),
                        in_milliseconds(static_cast<double>(node.sync_us) / 1000),
                        std::to_string(node.loop_busy_permille / 10) + "%", size_text(node.memory_bytes),
                        size_text(node.disk_free_bytes), std::to_string(node.client_connections)});
    }
    if (std::exchange(has_begun_, true)) {
        rates_.push_back(all_rates);
        latencies_.push_back(worst_p99);
    }
    for (; rates_.size() > columns; latencies_.pop_front())
        rates_.pop_front();
    std::string screen = headline(leader) + aligned(rows) + "\n";
    if (!rates_.empty())
        screen += sparkline("Requests a second:", rates_, rounded) +
                  sparkline("Their p99:", latencies_, in_milliseconds);
    for (const Finding& finding : diagnose(survey))
        for (const std::string& line :
             wrapped_to("! " + printable(finding.what + ". " + finding.remedy + "."), columns))
            screen += line + "\n";
    return screen;
}

}  // namespace kvbus::kvctl
