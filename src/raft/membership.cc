#include "raft/membership.h"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <iterator>
#include <utility>

#include "base/check.h"

namespace kvbus::raft {
namespace {

constexpr std::size_t number_bytes = 8;
constexpr std::uint64_t witness_flag = std::uint64_t{1} << 63;  // Older releases refuse such a count.

void put_number(std::string& bytes, std::uint64_t number) {
    for (int shift = 56; shift >= 0; shift -= 8)
        bytes.push_back(static_cast<char>(number >> shift));
}

void put_nodes(std::string& bytes, const std::vector<NodeId>& nodes, std::uint64_t flag = 0) {
    put_number(bytes, nodes.size() | flag);
    for (const NodeId node : nodes)
        put_number(bytes, node.value);
}

std::optional<std::uint64_t> take_number(std::string_view& bytes) {
    if (bytes.size() < number_bytes) return std::nullopt;
    std::uint64_t number = 0;
    for (const char byte : bytes.substr(0, number_bytes))
        number = number << 8 | static_cast<unsigned char>(byte);
    bytes.remove_prefix(number_bytes);
    return number;
}

bool take_nodes(std::string_view& bytes, std::vector<NodeId>& nodes, std::uint64_t flag = 0) {
    auto count = take_number(bytes);
    if (count) *count &= ~flag;
    if (!count || *count > voters_max) return false;
    for (std::uint64_t i = 0; i < *count; ++i) {
        const auto node = take_number(bytes);
        if (!node) return false;
        nodes.emplace_back(*node);
    }
    return true;
}

bool is_list(const std::vector<NodeId>& nodes) {
    return nodes.size() <= voters_max && (nodes.empty() || nodes.front()) &&
           std::ranges::is_sorted(nodes, std::less_equal<>{});
}

bool has(const std::vector<NodeId>& nodes, NodeId node) {
    return std::ranges::binary_search(nodes, node);
}

std::vector<NodeId> united(const std::vector<NodeId>& some, const std::vector<NodeId>& others) {
    std::vector<NodeId> all;
    std::ranges::set_union(some, others, std::back_inserter(all));
    return all;
}

}  // namespace

std::size_t encoded_size(const Membership& membership) {
    const std::size_t nodes =
        membership.voters.size() + membership.outgoing.size() + membership.learners.size();
    const std::size_t of_witnesses = membership.witnesses.empty() ? 0 : 1 + membership.witnesses.size();
    return (3 + nodes + of_witnesses) * number_bytes + membership.directory.size();
}

Blob encode(const Membership& membership) {
    std::string bytes;
    encode_to(bytes, membership);
    return Blob::copy_of(bytes);
}

void encode_to(std::string& bytes, const Membership& membership) {
    put_nodes(bytes, membership.voters, membership.witnesses.empty() ? 0 : witness_flag);
    put_nodes(bytes, membership.outgoing);
    put_nodes(bytes, membership.learners);
    if (!membership.witnesses.empty()) put_nodes(bytes, membership.witnesses);
    bytes += membership.directory.view();
}

std::optional<Membership> decode_membership(std::string_view bytes) {
    Membership membership;
    std::string_view first_count = bytes;
    const bool has_witnesses = (take_number(first_count).value_or(0) & witness_flag) != 0;
    const bool is_whole =
        take_nodes(bytes, membership.voters, witness_flag) && take_nodes(bytes, membership.outgoing) &&
        take_nodes(bytes, membership.learners) &&
        (!has_witnesses || (take_nodes(bytes, membership.witnesses) && !membership.witnesses.empty()));
    if (!is_whole || !is_possible(membership)) return std::nullopt;
    if (!bytes.empty()) membership.directory = Blob::copy_of(bytes);
    return membership;
}

bool is_possible(const Membership& membership) {
    const auto votes = [&](NodeId node) { return is_voter(membership, node); };
    const auto belongs = [&](NodeId node) { return is_member(membership, node); };
    return is_list(membership.witnesses) && std::ranges::all_of(membership.witnesses, belongs) &&
           is_list(membership.voters) && is_list(membership.outgoing) && is_list(membership.learners) &&
           std::ranges::none_of(membership.learners, votes) &&
           (membership.outgoing.empty() || !membership.voters.empty());
}

bool is_voter(const Membership& membership, NodeId node) {
    return has(membership.voters, node) || has(membership.outgoing, node);
}

bool is_member(const Membership& membership, NodeId node) {
    return is_voter(membership, node) || has(membership.learners, node);
}

bool is_witness(const Membership& membership, NodeId node) {
    return has(membership.witnesses, node);
}

bool may_lead(const Membership& membership, NodeId node) {
    return is_voter(membership, node) && !is_witness(membership, node);
}

std::vector<NodeId> voters_of(const Membership& membership) {
    return united(membership.voters, membership.outgoing);
}

std::vector<NodeId> members_of(const Membership& membership) {
    return united(voters_of(membership), membership.learners);
}

const Membership& Memberships::as_of(Index index) const {
    const auto later = std::ranges::upper_bound(held_.begin() + 1, held_.end(), index, {}, &Held::index);
    return std::prev(later)->membership;
}

bool Memberships::may_vote(NodeId node) const {
    return std::ranges::any_of(held_, [&](const Held& held) { return is_voter(held.membership, node); });
}

void Memberships::appended(const Entry& entry) {
    if (entry.type != EntryType::membership) return;
    auto membership = decode_membership(entry.data.view());
    KV_CHECK(membership, "what comes into the log was checked before");
    held_.push_back({entry.id.index, std::move(*membership)});
}

void Memberships::truncated_from(Index index) {
    while (held_.back().index >= index) {
        KV_CHECK(held_.size() > 1, "what was applied is not truncated");
        held_.pop_back();
    }
}

void Memberships::applied_through(Index index) {
    while (held_.size() > 1 && held_[1].index <= index)
        held_.erase(held_.begin());
}

void Memberships::installed(Index last, const Membership& membership, Index log_last) {
    std::erase_if(held_, [&](const Held& held) { return held.index <= last || held.index > log_last; });
    held_.insert(held_.begin(), {last, membership});
}

}  // namespace kvbus::raft
