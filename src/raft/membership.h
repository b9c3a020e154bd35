// Who belongs to the cluster, as the log tells it: each entry of type membership names all members from there
// on, and counts as soon as it stands in the log, committed or not (4.1). Owned by the core; plain values.
//
// Always true of Memberships: the first is that of the last entry that was applied, all others stand later in
// the log, in its order.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "raft/types.h"

namespace kvbus::raft {

constexpr std::size_t voters_max = 64;  // in one list

// The data of an entry: for each of voters, outgoing and learners the count and the ids, as big-endian
// numbers of eight bytes; then the directory. If there are witnesses, the first count has its highest bit
// set, and their list precedes the directory.
[[nodiscard]] Blob encode(const Membership& membership);
void encode_to(std::string& bytes, const Membership& membership);  // appends
[[nodiscard]] std::size_t encoded_size(const Membership& membership);
// Nothing when the bytes are no membership.
[[nodiscard]] std::optional<Membership> decode_membership(std::string_view bytes);

// Whether it can be: lists sorted and bounded, learners no voters, no outgoing voters without new ones, and
// witnesses members.
[[nodiscard]] bool is_possible(const Membership& membership);

[[nodiscard]] bool is_voter(const Membership& membership, NodeId node);  // a new or an outgoing one
[[nodiscard]] bool is_member(const Membership& membership, NodeId node);
[[nodiscard]] bool is_witness(const Membership& membership, NodeId node);
[[nodiscard]] bool may_lead(const Membership& membership, NodeId node);  // It is a voter with a log.

// All voters, or everybody, once each and sorted.
[[nodiscard]] std::vector<NodeId> voters_of(const Membership& membership);
[[nodiscard]] std::vector<NodeId> members_of(const Membership& membership);

class Memberships {
  public:
    // `first` is that at the entry `as_of`.
    Memberships(Membership first, Index as_of) : held_{{as_of, std::move(first)}} {}

    [[nodiscard]] const Membership& latest() const { return held_.back().membership; }
    [[nodiscard]] Index latest_index() const { return held_.back().index; }  // where it stands in the log
    [[nodiscard]] const Membership& applied() const { return held_.front().membership; }
    [[nodiscard]] const Membership& as_of(Index index) const;  // `index` is applied or later.

    // Whether it votes by the last committed one or a later one. Who does not, need not stand for elections.
    [[nodiscard]] bool may_vote(NodeId node) const;

    void appended(const Entry& entry);  // nothing happens for one of another type
    void truncated_from(Index index);
    void applied_through(Index index);
    // A snapshot as of `last` takes the place of all up to there; the log behind it now ends with `log_last`.
    void installed(Index last, const Membership& membership, Index log_last);

  private:
    struct Held {
        Index index;
        Membership membership;
    };
    std::vector<Held> held_;
};

}  // namespace kvbus::raft
