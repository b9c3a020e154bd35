#include "sim/traps.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "raft/trace.h"
#include "wire/peer_frames.h"

namespace kvbus::sim {

void Traps::set(Verb verb, NodeId from, NodeId to, std::string kind) {
    traps_.push_back({verb, from, to, std::move(kind)});
}

std::optional<Verb> Traps::spring(NodeId from, NodeId to, std::string_view frame) {
    if (traps_.empty()) return std::nullopt;
    const auto decoded = wire::decode_peer_frame(frame);
    const auto* message = decoded.ok() ? std::get_if<raft::Message>(&decoded->body) : nullptr;
    if (message == nullptr) return std::nullopt;
    const std::string_view kind = raft::kind_of(*message);
    const auto trap = std::ranges::find_if(traps_, [&](const Trap& each) {
        const bool fits = each.kind.empty() ? !kind.starts_with("heartbeat") : each.kind == kind;
        return fits && each.from == from && each.to == to;
    });
    if (trap == traps_.end()) return std::nullopt;
    const Verb verb = trap->verb;
    traps_.erase(trap);
    return verb;
}

std::vector<Traps::Held> Traps::release(const Links& links) {
    std::erase_if(traps_, [&](const Trap& trap) {
        return trap.verb == Verb::hold && links.contain(trap.from, trap.to);
    });
    std::vector<Held> released;
    for (Held& message : std::exchange(held_, {}))
        (links.contain(message.from, message.to) ? released : held_).push_back(std::move(message));
    return released;
}

}  // namespace kvbus::sim
