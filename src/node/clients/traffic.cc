#include "node/clients/traffic.h"

#include <variant>

#include "base/latencies.h"

namespace kvbus::node {
namespace {

template <class Operation>
machine::KeySpan keys_of_request(const Operation& operation) {
    if constexpr (requires { operation.query; }) {
        return keys_of_request(operation.query);
    } else if constexpr (requires { operation.range_end; }) {
        return {operation.key, operation.range_end};
    } else if constexpr (requires { operation.key; }) {
        return {operation.key, {}};
    } else if constexpr (std::is_same_v<Operation, machine::Command>) {
        return std::visit([](const auto& change) { return keys_of_request(change); }, operation.operation);
    } else if constexpr (std::is_same_v<Operation, machine::Txn>) {
        if (!operation.compares.empty()) return keys_of_request(operation.compares.front());
        if (operation.success.empty()) return {};
        return std::visit([](const auto& first) { return keys_of_request(first); },
                          operation.success.front().body);
    } else {
        return {};
    }
}

}  // namespace

machine::KeySpan keys_of(const wire::Request& request) {
    return std::visit([](const auto& body) { return keys_of_request(body); }, request.body);
}

Burst* Traffic::Frame::begin(const wire::Request& request, wire::RequestType type, CredentialId by,
                             bool is_alone) {
    Burst& burst = traffic_.take_unused();
    burst.arrived = now_;
    burst.type = type;
    burst.connection = connection_;
    burst.requests = burst.bytes = 0;
    burst.by = by;
    burst.is_of_api = is_of_api_;
    const machine::KeySpan keys = keys_of(request);
    burst.keys.key = keys.key.substr(0, logged_key_bytes);
    burst.keys.range_end = keys.range_end.substr(0, logged_key_bytes);
    burst_ = is_alone ? nullptr : &burst;
    held_ = Ticket(burst_);
    return &burst;
}

Burst& Traffic::take_unused() {
    if (unused_.empty()) return bursts_.emplace_back(Burst{.owner = this});
    Burst& burst = *unused_.back();
    unused_.pop_back();
    return burst;
}

void Traffic::settle(Instant now, const OnSlow& on_slow) {
    for (Burst* burst : ended_) {
        const Duration took = now - burst->arrived;
        record(by_type_.at(static_cast<std::size_t>(burst->type)), took, burst->requests);
        if (took > slow_request_min && is_prompt(wire::name_of(burst->type))) {
            slow_requests_ += burst->requests;
            on_slow(*burst, took);
        }
        unused_.push_back(burst);
    }
    ended_.clear();
}

std::vector<RequestLatencies> Traffic::latencies() const {
    std::vector<RequestLatencies> all;
    for (std::size_t type = 0; type < by_type_.size(); ++type) {
        if (by_type_[type].counts.empty()) continue;
        all.push_back({std::string(wire::name_of(static_cast<wire::RequestType>(type))), by_type_[type]});
    }
    return all;
}

}  // namespace kvbus::node
