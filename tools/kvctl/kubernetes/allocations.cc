#include "kvctl/kubernetes/allocations.h"

#include <algorithm>
#include <map>
#include <set>

#include "config/setting_values.h"
#include "kvctl/kubernetes/layout.h"
#include "kvctl/kubernetes/object.h"
#include "kvctl/kubernetes/planned_objects.h"
#include "kvctl/text_forms.h"

namespace kvbus::kvctl::kubernetes {
namespace {

// For example: "the address 10.96.0.7", "the node port 30080".
using Holdings = std::set<std::string>;

void add_holding(Holdings& holdings, const char* what, const std::string& name) {
    if (!name.empty() && name != "None") holdings.insert(what + printable(name));
}

std::set<std::int64_t> node_ports_of(const Object& service) {
    std::set<std::int64_t> ports{number_at(service.root, {"spec", "healthCheckNodePort"})};
    for (const Node& port : items_at(service.root, {"spec", "ports"}))
        ports.insert(number_at(port, {"nodePort"}));
    ports.erase(0);
    return ports;
}

Holdings addresses_and_ports_of(const Object& service) {
    Holdings holdings;
    add_holding(holdings, "the address ", text_at(service.root, {"spec", "clusterIP"}));
    for (const Node& address : items_at(service.root, {"spec", "clusterIPs"}))
        add_holding(holdings, "the address ", address.text);
    for (const std::int64_t port : node_ports_of(service))
        add_holding(holdings, "the node port ", std::to_string(port));
    return holdings;
}

Holdings external_addresses_of(const Object& service) {
    Holdings holdings;
    for (const Node& ingress : items_at(service.root, {"status", "loadBalancer", "ingress"}))
        add_holding(holdings, "the external address ", ingress.string_at("ip"));
    return holdings;
}

Holdings pod_ranges_of(const Object& node) {
    Holdings holdings;
    add_holding(holdings, "the Pod addresses ", text_at(node.root, {"spec", "podCIDR"}));
    for (const Node& range : items_at(node.root, {"spec", "podCIDRs"}))
        add_holding(holdings, "the Pod addresses ", range.text);
    return holdings;
}

Holdings devices_of(const Object& claim) {
    Holdings holdings;
    for (const Node& result : items_at(claim.root, {"status", "allocation", "devices", "results"}))
        add_holding(
            holdings, "the device ",
            result.string_at("driver") + "/" + result.string_at("pool") + "/" + result.string_at("device"));
    return holdings;
}

Holdings disks_of(const Object& volume) {
    Holdings holdings;
    // JSON has the fields of the source directly in the spec.
    const Node* csi = volume.envelope_head.empty()
                          ? find(volume.root, {"spec", "csi"})
                          : find(volume.root, {"spec", "persistentVolumeSource", "csi"});
    if (csi != nullptr)
        add_holding(holdings, "the disk ", csi->string_at("driver") + "/" + csi->string_at("volumeHandle"));
    return holdings;
}

void clear_external_addresses(Object& service) {
    remove_field(service.root, {"status", "loadBalancer", "ingress"});
}

void clear_pod_ranges(Object& node) {
    remove_field(node.root, {"spec", "podCIDR"});
    remove_field(node.root, {"spec", "podCIDRs"});
}

void clear_devices(Object& claim) {
    remove_field(claim.root, {"status"});
}

struct AllocationRule {
    std::string_view resource;
    Holdings (*holdings_of)(const Object&);
    // Removes the holdings, so that a controller assigns new ones. Null if none would.
    void (*clear)(Object&);
    const char* advice;
    // Two objects may have shared this on purpose, so only a newer holder is a conflict.
    bool may_be_shared = false;
};

constexpr AllocationRule allocation_rules[] = {
    {services, addresses_and_ports_of, nullptr, "Create this Service again with kubectl"},
    {services, external_addresses_of, clear_external_addresses, "Its load balancer assigns an address anew"},
    {nodes, pod_ranges_of, clear_pod_ranges, "The Node gets a new range, so restart its Pods"},
    {"resourceclaims", devices_of, clear_devices, "The scheduler allocates the claim anew"},
    {"persistentvolumes", disks_of, nullptr, "Use that volume", true}};

class AllocationCheck {
  public:
    AllocationCheck(Client& client, RevertPlan& plan) : client_(client), plan_(plan) {}

    Result<void> apply(const AllocationRule& rule) {
        const auto is_of_rule = [&](const Change& change) {
            return writes_resource(change, plan_.root, rule.resource);
        };
        if (std::ranges::none_of(plan_.objects, is_of_rule)) return {};
        if (Result<void> read = read_holders(rule); !read) return read;
        std::map<std::string, std::string> refusals;  // By key.
        // Objects that existed at the same time may share what they shared then. A newer one may be a
        // successor.
        const auto is_older = [&](const Change* change) {
            return change->target->create_revision <= plan_.target;
        };
        std::vector<Change*> changes;
        for (Change& change : plan_.objects)
            if (is_of_rule(change)) changes.push_back(&change);
        std::ranges::stable_partition(changes, is_older);
        std::map<std::string, std::string> granted;  // As holders_.
        for (Change* const planned : changes) {
            Change& change = *planned;
            if (!is_older(planned)) holders_.merge(granted);
            std::optional<Object> object = parse_object(change.target->value);
            if (!object) undecoded_.emplace(rule.resource);
            const std::string conflict = object ? conflict_of(rule, change, *object) : "";
            if (conflict.empty()) {
                for (const std::string& holding : object ? rule.holdings_of(*object) : Holdings{})
                    granted.emplace(holding, key_of(change));
                continue;
            }
            if (rule.clear == nullptr) {
                refusals[key_of(change)] = conflict + ". " + rule.advice;
                continue;
            }
            for (const Node& user : items_at(object->root, {"status", "reservedFor"}))
                unscheduled_uids_.insert(user.string_at("uid"));
            rule.clear(*object);
            change.target->value = encode(*object);
            plan_.caveats.push_back(go_quoted(key_of(change)) + " comes back without what it had, since " +
                                    conflict + ". " + rule.advice);
        }
        plan_.omit_objects_if(Omission::taken,
                              [&](const Change& change) { return refusals[key_of(change)]; });
        return {};
    }

    // The network plugin gives out the addresses of Pods outside the store, so none is known to be free.
    // Until the kubelet reports a new one, Services would send traffic to whichever Pod has it now.
    void release_pods() {
        for (Change& change : plan_.objects) {
            std::optional<Object> pod =
                change.current ? std::nullopt : written_object(change, plan_.root, "pods");
            if (!pod) continue;
            remove_field(pod->root, {"status", "podIP"});
            remove_field(pod->root, {"status", "podIPs"});
            // The scheduler allocates a claim only for a Pod that has no Node yet.
            if (unscheduled_uids_.contains(pod->uid())) remove_field(pod->root, {"spec", "nodeName"});
            change.target->value = encode(*pod);
        }
    }

    void warn_of_undecoded() {
        for (const std::string& resource : undecoded_)
            plan_.warnings.push_back(
                "some objects of " + resource +
                " cannot be decoded, so it is unknown whether their addresses, ports or devices are taken");
    }

  private:
    Result<void> read_holders(const AllocationRule& rule) {
        holders_.clear();
        std::set<std::string> deleted;
        for (const Change& change : plan_.objects)
            if (!change.target) deleted.insert(key_of(change));
        return visit_present(client_, plan_, rule.resource, [&](const KeyValue& present) {
            if (deleted.contains(present.key)) return true;
            if (rule.may_be_shared && present.create_revision <= plan_.target) return true;
            const std::optional<Object> object = parse_object(present.value);
            if (!object) undecoded_.emplace(rule.resource);
            for (const std::string& holding : object ? rule.holdings_of(*object) : Holdings{})
                holders_.emplace(holding, present.key);
            return true;
        });
    }

    // Returns nothing if all that the object gains is free.
    [[nodiscard]] std::string conflict_of(const AllocationRule& rule, const Change& change,
                                          const Object& object) const {
        const std::optional<Object> present =
            change.current ? parse_object(change.current->value) : std::nullopt;
        const Holdings kept = present ? rule.holdings_of(*present) : Holdings{};
        for (const std::string& holding : rule.holdings_of(object))
            if (const auto holder = holders_.find(holding);
                holder != holders_.end() && !kept.contains(holding))
                return go_quoted(holder->second) + " has " + holding;
        return {};
    }

    Client& client_;
    RevertPlan& plan_;
    std::map<std::string, std::string> holders_;  // The keys of present objects, by holding.
    std::set<std::string> unscheduled_uids_;      // Of the Pods whose claims have lost their devices.
    std::set<std::string> undecoded_;             // Resources.
};

// The bitmap is a big-endian number, whose lowest bit stands for the first port of a range such as
// "30000-32767".
bool mark_ports(Object& allocation, const std::set<std::int64_t>& ports) {
    const std::string range = text_at(allocation.root, {"range"});
    const auto first = leading_number<std::uint16_t>(range);
    const auto last = first && !first->second.empty() ? leading_number<std::uint16_t>(first->second.substr(1))
                                                      : std::nullopt;
    if (!last || allocation.envelope_head.empty()) return false;
    Node bitmap{Node::Type::string, text_at(allocation.root, {"data"})};
    const std::string before = bitmap.text;
    for (const std::int64_t port : ports) {
        if (port < first->first || port > last->first) continue;
        const auto bit = static_cast<std::size_t>(port - first->first);
        if (bitmap.text.size() <= bit / 8) bitmap.text.insert(0, bit / 8 + 1 - bitmap.text.size(), '\0');
        char& byte = bitmap.text[bitmap.text.size() - 1 - bit / 8];
        byte = static_cast<char>(byte | 1 << bit % 8);
    }
    set_member(allocation.root, "data", &bitmap);
    return bitmap.text != before;
}

}  // namespace

Result<void> check_allocations(Client& client, Inclusions included, RevertPlan& plan) {
    AllocationCheck check(client, plan);
    Result<void> outcome;
    for (const AllocationRule& rule : allocation_rules) {
        if (included.raw && rule.clear != nullptr) continue;  // The user asks for the old bytes.
        // A resource that the user may not read does not stop the other rules.
        if (Result<void> applied = check.apply(rule); !applied) outcome = std::move(applied);
        if (!outcome && outcome.error().code != Code::permission_denied) return outcome;
    }
    if (!included.raw) check.release_pods();
    check.warn_of_undecoded();
    return outcome;
}

Result<void> reserve_node_ports(Client& client, const RevertPlan& plan) {
    std::set<std::int64_t> ports;
    for (const Change& change : plan.objects)
        if (const auto service = written_object(change, plan.root, services))
            ports.merge(node_ports_of(*service));
    const std::string key = key_at(plan.root, {"ranges", "", "servicenodeports"});
    while (!ports.empty()) {
        const Result<GetResult> read = client.get(key);
        if (!read) return read.error();
        std::optional<Object> allocation =
            read->kvs.empty() ? std::nullopt : parse_object(read->kvs.front().value);
        if (!allocation || !mark_ports(*allocation, ports)) break;
        const Result<TxnResult> written =
            client.txn({{mod_revision_of(key, Relation::equal, read->kvs.front().mod_revision)},
                        {{TxnPut{key, encode(*allocation)}}}});
        if (!written) return written.error();
        if (written->succeeded) break;
    }
    return {};
}

}  // namespace kvbus::kvctl::kubernetes
