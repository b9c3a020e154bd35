#include "admin/status_page.h"

#include <algorithm>
#include <cctype>
#include <cmath>

#include <fmt/format.h>

#include "admin/page_files.h"
#include "admin/summary.h"
#include "base/version.h"

namespace kvbus::admin {
namespace {

std::string escaped(std::string_view text) {
    std::string html;
    for (const char letter : text) {
        const bool is_markup = letter == '<' || letter == '>' || letter == '&' || letter == '"';
        html += is_markup ? fmt::format("&#{};", static_cast<int>(letter)) : std::string(1, letter);
    }
    return html;
}

std::string sentence(std::string_view text) {
    if (text.empty()) return {};
    std::string whole = std::string(text) + ".";
    whole.front() = static_cast<char>(std::toupper(static_cast<unsigned char>(whole.front())));
    return escaped(whole);
}

std::string grouped(std::uint64_t number) {
    return number < 1000 ? std::to_string(number)
                         : fmt::format("{},{:03}", grouped(number / 1000), number % 1000);
}

std::string size_in_words(std::uint64_t bytes) {
    const double mebibytes = static_cast<double>(bytes) / (1 << 20);
    return mebibytes < 1024 ? fmt::format("{:.1f} MiB", mebibytes)
                            : fmt::format("{:.1f} GiB", mebibytes / 1024);
}

std::string time_in_words(std::uint64_t ms) {
    const std::uint64_t seconds = ms / 1000;
    if (seconds < 120) return fmt::format("{} s", seconds);
    if (seconds < 7200) return fmt::format("{} min", seconds / 60);
    return seconds < 172'800 ? fmt::format("{} h", seconds / 3600) : fmt::format("{} days", seconds / 86'400);
}

std::string alarms_html(const wire::NodeStatus& status) {
    std::string html;
    for (const Alarm& alarm : status.alarms)
        html += fmt::format(R"(<section class="alarm"><h2>{} for {}</h2><p>{}</p></section>)",
                            escaped(alarm.type), time_in_words(alarm.age.count()), sentence(alarm.message));
    return html;
}

// A follower knows its own lag only.
std::string member_row(const wire::NodeStatus& status, const PeerStatus& member) {
    const bool is_self = member.id == status.header.node;
    const bool leads = member.id == status.header.leader;
    const bool knows_lag = !leads && (is_self || status.role == "leader");
    const auto listed = std::ranges::find(status.members, member.id, &Member::id);
    std::string contact = is_self ? "this member" : "connected";
    if (member.is_silent()) contact = "silent for " + time_in_words(member.silence_ms);
    if (member.runs_twice) contact = "runs twice: stop the copy";
    return fmt::format(
        R"(<tr><th scope="row">{}<br><small>{}</small></th><td class="{}">{}</td><td>{}</td><td class="{}">{}</td></tr>)",
        escaped(member.name), listed == status.members.end() ? "" : escaped(listed->client_url),
        leads ? "leader" : "",
        leads                          ? "leader"
        : status.is_witness(member.id) ? "witness"
        : member.is_learner            ? "learner"
                                       : "follower",
        knows_lag              ? grouped(member.lag)
        : leads                ? "0"
        : status.header.leader ? "<small>see the leader</small>"
                               : "<small>unknown</small>",
        member.is_silent() || member.runs_twice ? "wrong" : "", contact);
}

std::string members_html(const wire::NodeStatus& status) {
    std::vector<PeerStatus> members = status.peers;
    members.push_back({status.header.node, status.name, status.is_learner, 0,
                       status.last - std::min(status.last, status.durable)});
    std::ranges::sort(members, {}, &PeerStatus::name);
    std::string rows;
    for (const PeerStatus& member : members)
        rows += member_row(status, member);
    return fmt::format(
        R"(<section class="wide"><h2 id="members">Members</h2><table aria-labelledby="members"><thead><tr>)"
        R"(<th scope="col">Name</th><th scope="col">Role</th><th scope="col">Entries behind</th>)"
        R"(<th scope="col">Contact</th></tr></thead><tbody>{}</tbody></table></section>)",
        rows);
}

struct Chart {
    const char* kind;
    const char* title;
    double Sample::*value;
    std::string (*in_words)(double);
};

std::string chart_html(const Report& report, const Chart& chart) {
    using Seconds = std::chrono::duration<double>;
    const std::vector<Sample>& samples = report.samples;
    if (samples.empty())
        return fmt::format("<section><h2>{}</h2><p>No samples yet.</p></section>", chart.title);
    const double most = std::ranges::max(samples, {}, chart.value).*chart.value;
    const Duration span = std::max<Duration>(report.at - samples.front().at, std::chrono::seconds{30});
    const auto x_of = [&](const Sample& sample) {
        return 300 - 300 * (Seconds(report.at - sample.at) / span);
    };
    std::string points;
    for (const Sample& sample : samples)
        points += fmt::format("{:.1f},{:.1f} ", x_of(sample),
                              99 - (most > 0 ? 95 * sample.*chart.value / most : 0));
    return fmt::format(
        R"(<section class="{0}"><h2>{1}</h2><p class="figure">{2}</p><figure>)"
        R"(<svg viewBox="0 0 300 100" preserveAspectRatio="none" role="img" aria-label="{1} in the last {3}: at most {4}">)"
        R"(<polygon points="{6:.1f},100 {5}{7:.1f},100"/><polyline points="{5}"/></svg>)"
        R"(<figcaption><span>{3} ago</span><span>at most {4}</span><span>now</span></figcaption></figure></section>)",
        chart.kind, chart.title, chart.in_words(samples.back().*chart.value),
        time_in_words(to_milliseconds(span)), chart.in_words(most), points, x_of(samples.front()),
        x_of(samples.back()));
}

std::string figures_html(const wire::NodeStatus& status) {
    const std::string limit = status.memory_limit_bytes == 0
                                  ? ""
                                  : " <small>of " + size_in_words(status.memory_limit_bytes) + "</small>";
    const std::pair<const char*, std::string> figures[] = {
        {"Keys", grouped(status.keys)},
        {"Revision", grouped(status.header.revision.value)},
        {"Memory", size_in_words(status.memory_bytes) + limit},
        {"MVCC history", size_in_words(status.history_bytes)},
        {"Disk free", size_in_words(status.disk_free_bytes)},
        {"Fsync latency", fmt::format("{:.1f} ms", static_cast<double>(status.sync_us) / 1000)},
        {"Event loop busy", fmt::format("{} %", status.loop_busy_permille / 10)},
        {"Connections", grouped(status.client_connections)},
        {"Watches", grouped(status.watches)},
        {"Leases", grouped(status.leases)},
        {"Leader changes", grouped(status.leader_changes)},
        {"Uptime", time_in_words(status.uptime_ms)}};
    std::string html;
    for (const auto& [name, value] : figures)
        html += fmt::format("<div><dt>{}</dt><dd>{}</dd></div>", name, value);
    return R"(<section class="wide"><h2>This member</h2><dl>)" + html + "</dl></section>";
}

std::string main_html(const Report& report) {
    constexpr auto rate = [](double each_second) {
        return grouped(static_cast<std::uint64_t>(std::lround(each_second)));
    };
    const Chart writes{"throughput", "Cluster writes per second", &Sample::writes_per_second, rate};
    const Chart throughput{"throughput", "Member requests per second", &Sample::requests_per_second, rate};
    const Chart latency{"latency", "Request latency, p99", &Sample::p99_ms,
                        [](double ms) { return fmt::format("{:.1f} ms", ms); }};
    return alarms_html(report.status) + members_html(report.status) + chart_html(report, writes) +
           chart_html(report, throughput) + chart_html(report, latency) + figures_html(report.status);
}

constexpr std::string_view frame = R"(<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta http-equiv="Content-Security-Policy"
      content="default-src 'none'; style-src 'unsafe-inline'; script-src 'unsafe-inline'; connect-src 'self'; img-src data:">
<link rel="icon" href="data:,">
<title>{title}</title>
<style>{style}</style>
<header><h1>{title}</h1><button id="pause" hidden>Pause</button>
<p id="summary" role="status" class="{state}">{summary}</p></header>
<main>{main}</main>
<footer>kvbus {version} · <a href="metrics">metrics</a> · <a href="readyz?verbose">readiness</a>
<noscript> · <a href="">reload</a></noscript></footer>
<script>{script}</script>
</html>
)";

}  // namespace

std::string status_page(node::Health health, const Report* report, std::string_view stall) {
    const std::string summary =
        report != nullptr ? summary_of(health, report->status) : std::string(reason_of(health));
    return fmt::format(
        frame,
        fmt::arg("title", report != nullptr ? "kvbus member " + escaped(report->status.name) : "kvbus"),
        fmt::arg("style", page_style), fmt::arg("script", page_script),
        fmt::arg("state", health == node::Health::good && stall.empty() ? "" : "wrong"),
        fmt::arg("summary", sentence(stall.empty() ? summary : stall)),
        fmt::arg("main", report != nullptr ? main_html(*report) : ""), fmt::arg("version", KVBUS_VERSION));
}

}  // namespace kvbus::admin
