// Changes of a cluster's members: see Client::change_members(). Plain data.
#pragma once

#include <cstdint>
#include <string>

#include <kvbus/types.h>

namespace kvbus {

// The numbers go over the wire.
enum class MemberChangeKind : std::uint8_t {
    add = 1,  // `member`, an id that was never used, as a learner with name and peer_url; takes the place of
              // a learner that has both
    remove = 2,       // `member`, for good: it can come back under a new id only
    promote = 3,      // `member`, a learner that has caught up, gets a vote
    update = 4,       // `member` is at another peer_url from now on
    replace = 5,      // `successor`, which has caught up, votes in the place of `member`, which is removed
    lead = 6,         // `member`, which votes, takes over from the leader
    add_witness = 7,  // As `add`, but the member is a witness: it gets no data, and no MemberList has it.
};

struct MemberChange {
    MemberChangeKind kind = MemberChangeKind::add;
    NodeId member;
    NodeId successor{};
    std::string name{};             // 1 to 64 letters, digits, '-', '_' and '.'
    std::string peer_url{};         // tcp://HOST:PORT
    bool stays_learner = false;     // add: until it is promoted on request, not as soon as it has caught up
    bool is_forced = false;         // also when too few of the voters that are left can be heard
    std::uint64_t reads_level = 0;  // add: the highest cluster level that the node reads; 0: unknown
    friend bool operator==(const MemberChange&, const MemberChange&) = default;
};

}  // namespace kvbus
