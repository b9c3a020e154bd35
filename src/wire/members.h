// What nodes and clients say of the members of a cluster: the directory that goes with each raft::Membership,
// and the rules for changes (kvbus/members.h).
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <kvbus/error.h>
#include <kvbus/members.h>
#include <kvbus/types.h>

#include "base/blob.h"
#include "raft/types.h"

namespace kvbus::wire {

// etcd's rules for a new member. The member that gets a request names its settings, and the leader decides.
struct MemberRules {
    std::uint64_t learners_max = 0;  // Applies to a member that is added as a learner. 0: no limit.
    bool needs_spare_vote = false;   // The voters that answer must be a majority even with one more voter.

    friend bool operator==(const MemberRules&, const MemberRules&) = default;
};

// Of somebody who is a member, or was one: who is in the directory, but in none of the membership's lists,
// was removed, and is told so when he comes back.
struct MemberRecord {
    NodeId id;
    std::string name;
    std::string peer_url;
    bool stays_learner = false;  // until it is promoted on request
    friend bool operator==(const MemberRecord&, const MemberRecord&) = default;
};

[[nodiscard]] Blob encode_directory(std::span<const MemberRecord> directory);
// Errors: damaged.
[[nodiscard]] Result<std::vector<MemberRecord>> decode_directory(std::string_view bytes);

// As raft::decode_membership(), with a directory that can be read, too: for all that comes from a disk or
// from another node.
[[nodiscard]] std::optional<raft::Membership> checked_membership(std::string_view bytes);

// What a cluster begins with: all of them vote.
[[nodiscard]] raft::Membership founding_membership(std::span<const Member> members, NodeId witness = {});

[[nodiscard]] inline bool adds_member(const MemberChange& change) {
    return change.kind == MemberChangeKind::add || change.kind == MemberChangeKind::add_witness;
}

[[nodiscard]] std::optional<Error> check_member_change(const MemberChange& change);

// 1 to 64 letters, digits, '-', '_' and '.', the first of which is no '.'.
[[nodiscard]] bool is_member_name(std::string_view name);
// 1 to 255 bytes without a control character, comma, equals sign, double quote or backslash.
[[nodiscard]] bool is_etcd_member_name(std::string_view name);

}  // namespace kvbus::wire
