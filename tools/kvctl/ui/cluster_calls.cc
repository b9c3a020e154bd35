// The calls about leases, locks, members and their load.
#include <algorithm>
#include <map>
#include <vector>

#include "kvctl/browse/scope.h"
#include "kvctl/call_for_each.h"
#include "kvctl/each_endpoint.h"
#include "kvctl/lease_lookup.h"
#include "kvctl/monitor/examination.h"
#include "kvctl/monitor/load_report.h"
#include "kvctl/ui/call.h"
#include "machine/line.h"

namespace kvbus::kvctl {
namespace {

constexpr std::size_t listed_leases_max = 200, listed_keys_max = 10, shown_value_bytes_max = 200;

// Visits only readable keys. The lease calls would be refused for a lease that has an unreadable key.
Result<void> for_each_leased_key(const UiCall& call, const std::function<void(KeyValue&)>& visit) {
    const Result<Scope> scope = scope_of(call.globals, call.client);
    if (!scope) return scope.error();
    const auto visit_page = [&](std::vector<KeyValue>& page) {
        for (KeyValue& kv : page)
            if (kv.lease) visit(kv);
        return true;
    };
    for (const KeyRange& part : scope->within(""))
        if (const auto scanned =
                call.client.scan(part.key, {.range_end = part.range_end, .keys_only = true}, visit_page);
            !scanned)
            return scanned.error();
    return {};
}

// Lists the keys in the order in which they get the lock.
std::string queue_json(Client& client, std::vector<KeyValue>& queue) {
    std::ranges::sort(queue, {}, &KeyValue::create_revision);
    queue.resize(std::min(queue.size(), listed_keys_max));
    const auto values = call_for_each<GetResult>(queue, [&](const KeyValue& kv, Client::OnGet done) {
        client.get_async(kv.key, {}, std::move(done));
    });
    return json_array(queue, [&](const KeyValue& kv) {
        const Result<GetResult>& value = values[&kv - queue.data()];
        return JsonObject()
            .add_bytes("key", kv.key, false)
            .add_bytes(
                "value",
                value && !value->kvs.empty() ? value->kvs.front().value.substr(0, shown_value_bytes_max) : "",
                false)
            .add("lease", lease_text(kv.lease))
            .add("token", kv.create_revision.value)
            .text();
    });
}

std::string finding_json(const Finding& finding) {
    return JsonObject()
        .add("kind", finding.kind)
        .add("what", finding.what)
        .add("wayOut", finding.remedy)
        .text();
}

}  // namespace

UiReply ui_leases(const UiCall& call) {
    struct Attached {
        std::uint64_t count = 0;
        std::vector<std::string> first;
    };
    std::map<LeaseId, Attached> leases;
    const Result<LeaseList> listed = call.client.leases();
    if (!listed && listed.error().code != Code::permission_denied) return listed.error();
    for (const LeaseId lease : listed ? listed->leases : std::vector<LeaseId>{})
        leases.try_emplace(lease);
    const auto note = [&](KeyValue& kv) {
        if (Attached& attached = leases[kv.lease]; ++attached.count <= listed_keys_max)
            attached.first.push_back(std::move(kv.key));
    };
    if (const Result<void> scanned =
            listed && leases.empty() ? Result<void>{} : for_each_leased_key(call, note);
        !scanned)
        return scanned.error();

    std::vector<LeaseId> shown;
    auto next =
        std::next(leases.begin(),
                  static_cast<std::ptrdiff_t>(std::min<std::uint64_t>(call.number("skip"), leases.size())));
    for (; next != leases.end() && shown.size() < listed_leases_max; ++next)
        shown.push_back(next->first);
    std::vector<std::string> rows;
    for (const Result<LeaseStatus>& status : lease_statuses(call.client, shown)) {
        if (!status && status.error().code == Code::lease_not_found) continue;
        if (!status) return status.error();
        const Attached& attached = leases[status->lease];
        rows.push_back(JsonObject()
                           .add("lease", lease_text(status->lease))
                           .add("granted", status->granted)
                           .add("left", status->left)
                           .add("count", attached.count)
                           .add_raw("keys", json_array(attached.first, json_bytes))
                           .text());
    }
    return JsonObject()
        .add("total", leases.size())
        .add("pageSize", listed_leases_max)
        .add_raw("rows", json_array(rows, std::identity{}));
}

UiReply ui_locks(const UiCall& call) {
    std::map<std::string, std::vector<KeyValue>> queues;
    const Result<void> scanned = for_each_leased_key(call, [&](KeyValue& kv) {
        const std::string name = kv.key.substr(0, kv.key.rfind('/'));
        if (kv.key == machine::place_in_line(name, kv.lease)) queues[name].push_back(std::move(kv));
    });
    if (!scanned) return scanned.error();
    std::vector<std::string> rows;
    std::uint64_t skip = call.number("skip");
    for (auto& [name, queue] : queues) {
        if (rows.size() == listed_leases_max || (skip > 0 && skip-- > 0)) continue;
        JsonObject row;
        row.put_bytes("name", name, false).add("count", queue.size());
        rows.push_back(row.add_raw("queue", queue_json(call.client, queue)).text());
    }
    return JsonObject()
        .add("total", queues.size())
        .add("pageSize", listed_leases_max)
        .add_raw("rows", json_array(rows, std::identity{}));
}

UiReply ui_members(const UiCall& call) {
    const Result<MemberList> list = members_as_advertised(call.globals);
    if (!list) return list.error();
    const Examination seen = examine(call.globals, call.client, list->members);
    const wire::NodeStatus* leader = leader_in(seen.nodes);
    const auto member_json = [&](const MemberAnswer<MemberReport>& node) {
        JsonObject member;
        member.add("name", node.member.name).add("endpoint", node.member.client_url);
        if (leader != nullptr) {
            const auto peer = std::ranges::find(leader->peers, node.member.id, &PeerStatus::id);
            member.add_raw("lag", std::to_string(peer == leader->peers.end() ? 0 : peer->lag));
        }
        if (!node.answer) return member.add("error", node.answer.error().message).text();
        const wire::NodeStatus& status = node.answer->status;
        return member.add("role", status.is_learner ? "learner" : status.role)
            .add("version", status.version)
            .add("revision", status.header.revision.value)
            .add("memory", status.memory_bytes)
            .add("alarms", alarm_types(status))
            .text();
    };
    std::vector<std::string> rows;
    std::ranges::transform(seen.nodes, std::back_inserter(rows), member_json);
    for (const PeerStatus& witness : witnesses_in(seen.nodes)) {
        JsonObject row;
        row.add("name", witness.name).add("endpoint", "");
        rows.push_back((witness.is_silent() ? row.add("error", "no member hears this witness")
                                            : row.add("role", "witness"))
                           .text());
    }
    return JsonObject()
        .add_raw("members", json_array(rows, std::identity{}))
        .add_raw("findings", json_array(seen.findings, finding_json));
}

UiReply ui_load(const UiCall& call) {
    const Result<MemberList> list = members_as_advertised(call.globals);
    if (!list) return list.error();
    const Survey nodes = survey(call.client, list->members);
    const LoadReport report = load_report_of(nodes);
    const auto share_json = [](const wire::LoadShare& share) {
        return JsonObject()
            .add_bytes("name", share.name, false)
            .add("calls", share.calls_per_second)
            .add("bytes", share.bytes_per_second)
            .text();
    };
    const auto queue_json = [](const MemberAnswer<MemberReport>& node) {
        JsonObject queue;
        queue.add("name", node.member.name);
        if (!node.answer) return queue.add("error", node.answer.error().message).text();
        const wire::NodeStatus& status = node.answer->status;
        std::uint64_t refused = 0;
        for (const wire::RefusalCount& each : status.refusals)
            refused += each.recent;
        return queue.add("calls", status.queued_calls)
            .add("waitMs", status.queue_wait_us / 1000)
            .add("refused", refused)
            .text();
    };
    return JsonObject()
        .add_raw("queues", json_array(nodes, queue_json))
        .add_raw("clients", json_array(report.clients, share_json))
        .add_raw("prefixes", json_array(report.prefixes, share_json))
        .add_raw("overload", report.overload ? finding_json(*report.overload) : "null");
}

}  // namespace kvbus::kvctl
