#include "sim/story/act_sentences.h"

#include <set>

#include <fmt/format.h>

#include "recording/narrator.h"

namespace kvbus::sim {
namespace {

std::string nodes_text(const Links::Nodes& nodes) {
    if (nodes.all()) return "each node";
    std::set<std::uint64_t> numbers;
    for (std::uint64_t node = 1; node < nodes.size(); ++node)
        if (nodes.test(node)) numbers.insert(node);
    return recording::named(numbers);
}

std::string links_text(const Links& links) {
    return fmt::format("from {} to {}{}", nodes_text(links.from), nodes_text(links.to),
                       links.both_ways ? ", and back," : "");
}

std::string trap_sentence(const Act& act, std::string_view fate) {
    return fmt::format("The next {}{}message {} will be {}", act.message_kind,
                       act.message_kind.empty() ? "" : " ", links_text(act.links), fate);
}

}  // namespace

std::string sentence_of(const Act& act) {
    switch (act.verb) {
        case Verb::crash_in_sync:
            return fmt::format("Node {} will lose power in the middle of a write", act.node.value);
        case Verb::fail_sync:
            return fmt::format("The disk of node {} will fail to finish its next write", act.node.value);
        case Verb::lose:
            return trap_sentence(act, "lost");
        case Verb::repeat:
            return trap_sentence(act, "delivered twice");
        case Verb::hold:
            return trap_sentence(act, "held back");
        case Verb::release:
            return fmt::format("What was held back {} goes on", links_text(act.links));
        case Verb::drop:
            return "A message is lost on its way";
        default:
            return "";
    }
}

std::string sentence_of(FaultKind kind) {
    switch (kind) {
        case FaultKind::sync_error:
            return "A disk will fail to finish its next write";
        case FaultKind::drop_client:
            return "The connections of a client break";
        case FaultKind::stall_client:
            return "The connections of a client are stuck for a while";
        default:
            return "";
    }
}

std::string sentence_of(const MemberChange& change) {
    const std::uint64_t member = change.member.value;
    switch (change.kind) {
        case MemberChangeKind::add:
        case MemberChangeKind::add_witness:
            return fmt::format("Node {} is to join{}", member,
                               change.stays_learner ? ", without a vote" : "");
        case MemberChangeKind::remove:
            return fmt::format("Node {} is to leave", member);
        case MemberChangeKind::promote:
            return fmt::format("Node {} is to get a vote", member);
        case MemberChangeKind::update:
            return fmt::format("Node {} is to have its address written down", member);
        case MemberChangeKind::replace:
            return fmt::format("Node {} is to take the place of node {}", change.successor.value, member);
        case MemberChangeKind::lead:
            return fmt::format("Node {} is to take over as the leader", member);
    }
    return "";
}

}  // namespace kvbus::sim
