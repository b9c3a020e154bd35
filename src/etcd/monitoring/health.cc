#include "etcd/monitoring/health.h"

#include <algorithm>

#include <fmt/format.h>

#include "wire/node_status.h"

namespace kvbus::etcd {
namespace {

constexpr std::string_view no_leader = "RAFT NO LEADER";
constexpr std::string_view migrating = "MIGRATION IN PROGRESS";

constexpr std::string_view read_failed = "RANGE ERROR: the read was not answered in time";

struct Check {
    std::string_view name;
    std::string_view failure;  // Empty if the check passes.
    bool is_optional = false;  // The check runs only under its own path.
};

bool has_parameter(std::string_view query, std::string_view parameter) {
    return ("&" + std::string(query) + "&").find("&" + std::string(parameter) + "&") != std::string::npos;
}

bool excludes(std::string_view query, std::string_view name) {
    return has_parameter(query, "exclude=" + std::string(name));
}

Check local_read(const HealthState& state) {
    return {"serializable_read", state.is_cut_off ? "no member answers; see the server's log" : ""};
}

// Liveness does not depend on this read: a node that loads a snapshot refuses it, and must not be restarted.
Check serializable_read(const HealthState& state) {
    if (state.failed_read == HealthRead::serializable) return {"serializable_read", read_failed};
    return local_read(state);
}

Check linearizable_read(const HealthState& state) {
    if (!state.has_leader) return {"linearizable_read", no_leader};
    if (state.is_blank_witness) return {"linearizable_read", "this witness cannot vote yet; see its log"};
    return {"linearizable_read", state.failed_read == HealthRead::linearizable ? read_failed : ""};
}

std::vector<Check> readiness_checks(const HealthState& state) {
    // A member that was recovered by force-new-cluster has this alarm while the old ones run, yet serves.
    const bool is_split = std::ranges::count(state.alarms, "SPLIT") > 0 &&
                          (!state.has_leader || state.failed_read != HealthRead::none);
    return {{"data_corruption", std::ranges::count(state.alarms, "CORRUPT") > 0 ? "ALARM CORRUPT" : ""},
            serializable_read(state),
            linearizable_read(state),
            {"non_learner", state.is_learner ? "this member is a learner" : "", state.is_ready_as_learner},
            {"cluster", is_split ? "ALARM SPLIT; see the log of this member" : "", !is_split},
            {"migration", state.is_migrating ? migrating : "", !state.is_migrating},
            {"witness", state.is_stood_in_for ? wire::stood_in_reason : "", !state.has_witness}};
}

// `subpath` is empty, or names one check: "/non_learner".
std::optional<Page> page_of(std::vector<Check> checks, std::string_view subpath, std::string_view query) {
    std::erase_if(checks, [&](const Check& check) {
        return subpath.empty() ? check.is_optional || excludes(query, check.name)
                               : subpath != "/" + std::string(check.name);
    });
    if (checks.empty() && !subpath.empty()) return std::nullopt;
    std::string lines;
    for (const Check& check : checks) {
        const bool passes = check.failure.empty();
        lines.append(passes ? "[+]" : "[-]").append(check.name).append(passes ? " ok" : " failed: ");
        lines.append(check.failure).append("\n");
    }
    if (!std::ranges::all_of(checks, &std::string_view::empty, &Check::failure))
        return Page{503, Content::text, lines};
    const bool is_verbose =
        has_parameter(query, "verbose") || ("&" + std::string(query)).find("&verbose=") != std::string::npos;
    return Page{200, Content::text, (is_verbose ? lines : "") + "ok\n"};
}

// Returns etcd's wording of the failure, or "" if the member is healthy.
std::string reason_of(const HealthState& state, std::string_view query) {
    for (const std::string_view alarm : state.alarms)
        if (!excludes(query, alarm)) return "ALARM " + std::string(alarm);
    if (state.is_migrating && !excludes(query, "migration")) return std::string(migrating);
    if (!has_parameter(query, "serializable=true")) return std::string(linearizable_read(state).failure);
    return std::string(state.has_leader || state.reaches_any_node ? "" : no_leader);
}

}  // namespace

std::optional<Page> health_page(std::string_view path, std::string_view query, const HealthState& state) {
    constexpr std::string_view livez = "/livez", readyz = "/readyz";
    if (path.starts_with(livez)) return page_of({local_read(state)}, path.substr(livez.size()), query);
    if (path.starts_with(readyz)) return page_of(readiness_checks(state), path.substr(readyz.size()), query);
    if (path != "/health") return std::nullopt;
    const std::string reason = reason_of(state, query);
    return Page{reason.empty() ? 200 : 503, Content::json,
                fmt::format(R"({{"health":"{}","reason":"{}"}})", reason.empty(), reason)};
}

HealthRead read_needed_by(std::string_view path, std::string_view query, HealthState state) {
    const auto passes_without = [&](HealthRead read) {
        state.failed_read = read;
        const std::optional<Page> page = health_page(path, query, state);
        return page && page->status == 200;
    };
    if (state.is_witness || !passes_without(HealthRead::none)) return HealthRead::none;
    for (const HealthRead read : {HealthRead::linearizable, HealthRead::serializable})
        if (!passes_without(read)) return read;
    return HealthRead::none;
}

}  // namespace kvbus::etcd
