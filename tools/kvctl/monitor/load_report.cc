#include "kvctl/monitor/load_report.h"

#include <algorithm>
#include <span>

#include "base/queues/refusal.h"
#include "kvctl/text_forms.h"

namespace kvbus::kvctl {
namespace {

using Nodes = std::vector<const wire::NodeStatus*>;

constexpr std::uint64_t healthy_wait_us_max = 1'000'000;
// A write passes several threads, so a processor is short before any one of them is saturated.
constexpr std::uint64_t busy_permille = 750;
// A member keeps 250 ms of writes in flight. A disk that limits the writes spends much of that in one sync.
constexpr std::uint64_t limiting_sync_us = 50'000;
constexpr std::uint64_t throttling_pressure = 3;  // see the metric kvbus_memory_pressure
constexpr std::size_t named_shares_max = 3;

struct Shortage {
    std::string what, remedy;
};

std::vector<wire::LoadShare> summed(const Nodes& nodes,
                                    std::vector<wire::LoadShare> wire::NodeStatus::*list) {
    std::vector<wire::LoadShare> sums;
    for (const wire::NodeStatus* node : nodes) {
        for (const wire::LoadShare& share : node->*list) {
            auto sum = std::ranges::find(sums, share.name, &wire::LoadShare::name);
            if (sum == sums.end()) sum = sums.insert(sum, {share.name});
            sum->calls_per_second += share.calls_per_second;
            sum->bytes_per_second += share.bytes_per_second;
        }
    }
    std::ranges::stable_sort(sums, std::greater{}, &wire::LoadShare::cost);
    return sums;
}

bool has_refused(const wire::NodeStatus& node, Refusal reason) {
    const auto found = std::ranges::find(node.refusals, text_of(reason).label, &wire::RefusalCount::reason);
    return found != node.refusals.end() && found->recent > 0;
}

// The processor comes before the disk, since a sync also waits for it. A link shows no figure of its own.
Shortage shortage_of(const Nodes& nodes) {
    const auto busy = [](const wire::NodeStatus* node) {
        return std::max(node->loop_busy_permille, node->api_busy_permille);
    };
    const auto sync = [](const wire::NodeStatus* node) { return node->sync_us; };
    for (const wire::NodeStatus* node : nodes)
        if (node->memory_pressure >= throttling_pressure)
            return {"the memory of " + node->name + " is short",
                    "remove keys, or give the member more memory"};
    if (const auto* node = std::ranges::max(nodes, {}, busy); busy(node) >= busy_permille)
        return {"the processor of " + node->name + " is short", "give the member more processor time"};
    if (const auto* node = std::ranges::max(nodes, {}, sync); sync(node) >= limiting_sync_us)
        return {"the disk of " + node->name + " is short", "move the data directory to a faster disk"};
    return {"processors and disks have time to spare, so the network is short",
            "give the members faster links"};
}

std::string shares_text(std::span<const wire::LoadShare> shares) {
    std::string text;
    for (const wire::LoadShare& share : shares.first(std::min(shares.size(), named_shares_max)))
        text += (text.empty() ? "" : ", ") + share.name + " (" + std::to_string(share.calls_per_second) +
                " calls and " + size_text(share.bytes_per_second) + " a second)";
    return text;
}

std::string symptoms_of(const wire::NodeStatus& node) {
    std::string text;
    if (node.queue_wait_us > healthy_wait_us_max)
        text = "calls wait up to " + std::to_string(node.queue_wait_us / 1000) + " ms at " + node.name;
    for (const wire::RefusalCount& refusals : node.refusals)
        if (refusals.recent > 0)
            text += (text.empty() ? "" : "; ") + node.name + " has just refused " +
                    std::to_string(refusals.recent) + " calls (" + refusals.reason + ")";
    return text;
}

// The other refusals come from a limit on one kind of call, which a faster cluster would reach too.
bool is_backlogged(const wire::NodeStatus* node) {
    return node->queue_wait_us > healthy_wait_us_max || has_refused(*node, Refusal::backlog) ||
           has_refused(*node, Refusal::overload) || has_refused(*node, Refusal::late_write) ||
           has_refused(*node, Refusal::request_memory) || has_refused(*node, Refusal::node_memory);
}

}  // namespace

LoadReport load_report_of(const Survey& survey) {
    Nodes nodes;
    std::string what;
    for (const auto& [member, seen] : survey) {
        if (!seen) continue;
        nodes.push_back(&seen->status);
        const std::string symptoms = symptoms_of(seen->status);
        if (!symptoms.empty()) what += (what.empty() ? "" : "; ") + symptoms;
    }
    LoadReport report{summed(nodes, &wire::NodeStatus::load_by_client),
                      summed(nodes, &wire::NodeStatus::load_by_prefix),
                      {}};
    if (what.empty()) return report;

    std::string remedy = "The member's log names a refused call, and the cause";
    if (std::ranges::any_of(nodes, is_backlogged)) {
        const Shortage shortage = shortage_of(nodes);
        what += ": " + shortage.what;
        remedy = "Slow the busiest clients down, or " + shortage.remedy;
    }
    if (!report.clients.empty())
        what += ". Most load comes from " + shares_text(report.clients) + ", and is on " +
                shares_text(report.prefixes);
    report.overload = {"overload", what, remedy};
    return report;
}

}  // namespace kvbus::kvctl
