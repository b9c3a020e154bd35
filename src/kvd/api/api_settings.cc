#include "kvd/api/api_settings.h"

#include <algorithm>

#include "base/check.h"
#include "etcd/server.h"
#include "kvd/given_settings.h"

namespace kvbus::kvd {
namespace {

constexpr std::uint64_t default_etcd_quota = std::uint64_t{2} << 30;
constexpr std::uint64_t budget_per_api_thread = 256 << 20;  // Each thread has its own pipes and free memory.
constexpr std::uint64_t node_buffers_max = 768 << 20;       // the node's queues and caches at their largest
constexpr std::uint64_t budget_per_stream = 32 << 10;       // Sets the stream limit of a connection.
constexpr std::uint64_t default_streams_min = 4096, default_streams_max = 65536;
// The kernel holds about this much for 150 busy connections. A cgroup counts it, and the process cannot see
// it.
constexpr std::uint64_t socket_buffers_max = 32 << 20;
constexpr std::uint64_t short_headroom_divisor =
    8;  // A member is short when a quarter of the headroom is left.
constexpr std::uint64_t assumed_budget = 1 << 30;  // Applies when no budget is known.

}  // namespace

Result<void> check_api(const Flags& flags, Config& config) {
    KV_CHECK(config.request_bytes_max != 0 && !config.advertise_client.empty(), "the other checks run first");
    if (!*flags.serve_etcd) {
        for (const SettingRow& flag : setting_table())
            if (flag.is_api_setting() && !flag.text_in(flags).empty())
                return Error{Code::invalid_argument,
                             "--" + std::string(flag.name) +
                                 ": is a setting of etcd's API; add --serve-etcd, or remove it"};
        return {};
    }
    if (config.is_witness && flags.form == MemberForm::kvd)
        return {};  // kvbus-etcd serves health checks and metrics there.
    // A client without a key would have the rights of --listen-plain.
    if (config.keys.has_value() == flags.api.gateway_key.empty())
        return Error{Code::invalid_argument,
                     config.keys ? "--serve-etcd: a member with keys needs a gateway-key; put the kvetcd.key "
                                   "of 'kvctl user add kvetcd' beside the file of --config (ETCD.md)"
                                 : "--gateway-key: is for a member with keys, and this one has none"};
    etcd::Flags given = flags.api;
    given.max_request_bytes = flags.max_request_bytes;
    given.election_timeout = flags.election_timeout;
    given.kvbus_endpoints = {{config.advertise_client}, config.advertise_client};
    Result<etcd::Options> options = etcd::check_options(given);
    if (!options) return options.error();
    options->is_in_process = true;
    options->form = config.form;
    if (given.api_threads.empty() && config.memory.total != 0)
        options->threads = static_cast<std::uint32_t>(
            std::clamp<std::uint64_t>(config.memory.total / budget_per_api_thread, 1, options->threads));
    if (given.api_threads.empty() && config.is_witness) options->threads = 1;
    // etcd has no such limit, and some clients open a stream for each watch.
    if (!options->streams_max && flags.form == MemberForm::kvbus_etcd)
        options->streams_max = static_cast<std::uint32_t>(std::clamp<std::uint64_t>(
            config.memory.total / budget_per_stream, default_streams_min, default_streams_max));
    options->retained_revisions = flags.retained_revisions;
    config.api = std::move(*options);
    return {};
}

Result<void> check_api_files(const Config& config) {
    if (!config.api) return {};
    const Result<etcd::Certificates> read = etcd::read_certificates(*config.api, /*is_strict=*/true);
    return read ? Result<void>{} : read.error();
}

std::uint64_t within_etcd_quota(const Flags& flags, std::uint64_t memory_limit,
                                std::vector<std::string>& warnings) {
    if (flags.etcd_quota == 0) return memory_limit;
    if (memory_limit == 0 || flags.etcd_quota <= memory_limit) return flags.etcd_quota;
    warnings.push_back("kvbus keeps its state in memory, so the quota is " +
                       std::to_string(memory_limit >> 20) + " MiB here, and not the " +
                       std::to_string(flags.etcd_quota >> 20) + " MiB of quota-backend-bytes");
    return memory_limit;
}

std::uint64_t etcd_history_bytes(const Flags& flags, std::uint64_t memory_limit) {
    if (memory_limit == 0) return default_etcd_quota;
    const std::uint64_t below_alarm = memory_limit / 10 * 9;
    return flags.etcd_quota != 0 ? below_alarm : std::min(below_alarm, default_etcd_quota);
}

// The API gets a third of the headroom, and borrows the quota that the state does not use.
std::uint64_t api_memory(const node::MemoryBudget& budget, std::uint64_t state_bytes, bool is_short) {
    if (budget.ceiling == 0) return (budget.total != 0 ? budget.total : assumed_budget) / 2;
    const std::uint64_t node_buffers = std::min(budget.headroom / 3 * 2, node_buffers_max);
    const std::uint64_t taken = state_bytes + node_buffers;
    const std::uint64_t share = std::max(budget.ceiling, taken + 1) - taken;
    const std::uint64_t usual = share - std::min(share / 2, socket_buffers_max);
    return is_short ? std::min(usual, budget.headroom / short_headroom_divisor) : usual;
}

// The node builds four replies at once, and a reply has as many copies on its way through the API. Together
// they get a quarter of the headroom.
std::uint64_t range_reply_beside_api(const node::MemoryBudget& budget) {
    constexpr std::uint64_t headroom_divisor = 4, copies = 8, page_bytes = 2 << 20;
    if (budget.ceiling == 0) return budget.range_reply;
    return std::min(budget.range_reply, std::max(budget.headroom / headroom_divisor / copies, page_bytes));
}

}  // namespace kvbus::kvd
