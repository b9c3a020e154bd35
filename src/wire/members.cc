#include "wire/members.h"

#include <algorithm>
#include <utility>

#include "raft/membership.h"
#include "wire/addresses/peer_address.h"
#include "wire/limits.h"
#include "wire/stored_record.h"
#include "wire/tcp_url.h"

namespace kvbus::wire {
namespace {

Error wrong(std::string message) {
    return {Code::invalid_argument, std::move(message)};
}

}  // namespace

Blob encode_directory(std::span<const MemberRecord> directory) {
    std::string bytes;
    write_stored(bytes, [&](auto& io) { fields(io, directory); });
    return Blob::copy_of(bytes);
}

Result<std::vector<MemberRecord>> decode_directory(std::string_view bytes) {
    if (bytes.empty()) return std::vector<MemberRecord>{};
    return decode_stored<std::vector<MemberRecord>>("directory of the members", bytes);
}

std::optional<raft::Membership> checked_membership(std::string_view bytes) {
    auto membership = raft::decode_membership(bytes);
    if (!membership || !decode_directory(membership->directory.view()).ok()) return std::nullopt;
    return membership;
}

raft::Membership founding_membership(std::span<const Member> members, NodeId witness) {
    raft::Membership membership;
    if (witness) membership.witnesses = {witness};
    std::vector<MemberRecord> directory;
    for (const Member& member : members) {
        membership.voters.push_back(member.id);
        directory.push_back({member.id, member.name, member.peer_url});
    }
    std::ranges::sort(membership.voters);
    membership.directory = encode_directory(directory);
    return membership;
}

std::optional<Error> check_member_change(const MemberChange& change) {
    const auto kind = static_cast<unsigned>(change.kind);
    if (kind < static_cast<unsigned>(MemberChangeKind::add) ||
        kind > static_cast<unsigned>(MemberChangeKind::add_witness)) {
        return Error{Code::unsupported, "kind: " + std::to_string(kind) +
                                            ", this member knows 1 add, 2 remove, 3 promote, 4 update, 5 "
                                            "replace, 6 lead and 7 add_witness"};
    }
    if (!change.member) return wrong("member: 0, must name a member");
    if (change.kind == MemberChangeKind::replace && (!change.successor || change.successor == change.member))
        return wrong("successor: must name another member");
    const auto address = PeerAddress::parse(change.peer_url);
    const auto is_valid_name = address && !address->urls.empty() ? is_etcd_member_name : is_member_name;
    if (adds_member(change) && !is_valid_name(change.name))
        return wrong("name: must be 1 to 64 letters, digits, '-', '_' and '.'");
    const bool has_address = adds_member(change) || change.kind == MemberChangeKind::update;
    if (has_address && (!address || !is_reachable(address->primary)))
        return wrong(
            "peer_url: must be of the form tcp://HOST:PORT, with an address that others can connect to");
    return std::nullopt;
}

bool is_etcd_member_name(std::string_view name) {
    return !name.empty() && name.size() <= limits::etcd_name_bytes_max &&
           name.find_first_of(",=\"\\\x7f") == name.npos &&
           std::ranges::none_of(name, [](unsigned char byte) { return byte < ' '; });
}

bool is_member_name(std::string_view name) {
    constexpr std::string_view allowed = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.";
    return !name.empty() && name.size() <= limits::name_bytes_max && name.front() != '.' &&
           name.find_first_not_of(allowed) == std::string_view::npos;
}

}  // namespace kvbus::wire
